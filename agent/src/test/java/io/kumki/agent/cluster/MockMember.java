package io.kumki.agent.cluster;

import io.kumki.ctl.setup.HaproxyFile;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An agent with chosen answers, and a server that answers each message with the member's name of
 * one letter. That server also passes the check of a pooler.
 */
final class MockMember {

    /** The agent closes the connection instead of answering. */
    static final int SILENT = 0;

    /** The agent closes the connection only after the time that a dead machine takes. */
    static final int GONE = 1;

    private static final int GONE_MILLIS = 1000;
    private static final int POOLER_CHECK_BYTES = 8;

    /** Not the address that HAProxy connects from, so it counts as another machine. */
    private static final String HOST = "127.0.0.2";

    final HaproxyFile.Target target;
    final AtomicLong nextDelayMillis = new AtomicLong(1);
    volatile int primary = 503;
    volatile int replica = 503;
    volatile boolean poolerWorks = true;
    volatile String document = "{}";
    volatile String lastQuery = "";

    private final Vertx vertx;
    private final AtomicInteger checks = new AtomicInteger();

    MockMember(Vertx vertx, String name) {
        this.vertx = vertx;
        int server =
                vertx.createNetServer()
                        .connectHandler(socket ->
                                socket.handler(
                                                message -> {
                                                    if (message.length() != POOLER_CHECK_BYTES) {
                                                        socket.write(name);
                                                    } else if (poolerWorks) {
                                                        socket.write("N");
                                                    } else {
                                                        socket.close();
                                                    }
                                                })
                                        .exceptionHandler(_ -> socket.close()))
                        .listen(0, HOST)
                        .await()
                        .actualPort();
        int agent =
                vertx.createHttpServer()
                        .requestHandler(request -> {
                            if ("/primary".equals(request.path())) {
                                lastQuery = String.valueOf(request.query());
                                checks.incrementAndGet();
                                vertx.setTimer(
                                        nextDelayMillis.getAndSet(1),
                                        _ -> answer(request, primary));
                            } else {
                                answer(request, replica);
                            }
                        })
                        .listen(0, HOST)
                        .await()
                        .actualPort();
        target = new HaproxyFile.Target(name, HOST, server, agent, server);
    }

    /** Neither the agent nor the pooler passes a check. The open sessions would still answer. */
    void vanish() {
        primary = GONE;
        replica = GONE;
        poolerWorks = false;
    }

    private void answer(HttpServerRequest request, int status) {
        if (status == SILENT) {
            request.connection().close();
        } else if (status == GONE) {
            vertx.setTimer(GONE_MILLIS, _ -> request.connection().close());
        } else {
            request.response().setStatusCode(status).end(document);
        }
    }

    /**
     * Returns when HAProxy has the results of that many more checks of {@code /primary}. It makes
     * four a second.
     */
    void awaitChecks(int count) {
        int goal = checks.get() + count + 1;
        Await.until(
                "checks of " + target.name(),
                TestCluster.HEALTHY,
                () -> checks.get() >= goal,
                checks::toString);
    }
}
