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

    private static final int POOLER_CHECK_BYTES = 8;

    final HaproxyFile.Target target;
    final AtomicLong nextDelayMillis = new AtomicLong(1);
    volatile int primary = 503;
    volatile int replica = 503;
    volatile String document = "{}";
    volatile String lastQuery = "";

    private final AtomicInteger checks = new AtomicInteger();

    MockMember(Vertx vertx, String name) {
        int server =
                vertx.createNetServer()
                        .connectHandler(socket ->
                                socket.handler(message ->
                                                socket.write(
                                                        message.length() == POOLER_CHECK_BYTES
                                                                ? "N"
                                                                : name))
                                        .exceptionHandler(_ -> socket.close()))
                        .listen(0, "127.0.0.1")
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
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        target = new HaproxyFile.Target(name, "127.0.0.1", server, agent, server);
    }

    private void answer(HttpServerRequest request, int status) {
        if (status == SILENT) {
            request.connection().close();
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
