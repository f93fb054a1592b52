package io.kumki.restapi.server;

import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.metrics.RestMeter;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.net.BindException;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The REST API of a node. Its methods may be called from any thread. The API checks itself
 * regularly, and reopens its socket if it gets no answer.
 */
public final class RestServer {

    private static final Logger LOG = LoggerFactory.getLogger(RestServer.class);

    private final Ports ports;
    private final Context home;
    private volatile Listener listener;
    private Future<Void> changes = Future.succeededFuture();
    private boolean closed;
    private boolean reopening;
    private @Nullable SelfProbe probe;

    /**
     * The dependencies of every listener.
     *
     * @param vertx where files are read, and where the caller's futures complete
     */
    record Ports(
            Vertx vertx,
            NodeView view,
            NodeControl control,
            InstantSource clock,
            RestMeter meter,
            SelfProbe.Pace pace) {}

    private RestServer(Ports ports, Context home, Listener listener) {
        this.ports = ports;
        this.home = home;
        this.listener = listener;
    }

    /**
     * Opens the listener.
     *
     * @return completes on the caller's context; fails with {@link IllegalStateException} if the
     *     address can't be bound, with {@link IllegalArgumentException} if a TLS file can't be
     *     used; the message says what to do
     */
    public static Future<RestServer> start(
            Vertx vertx, RestConfig config, NodeView view, NodeControl control) {
        // on a worker, because loading Micrometer's classes would block the caller's event loop
        return vertx.executeBlocking(() -> ports(vertx, view, control))
                .compose(ports -> start(Objects.requireNonNull(ports), config));
    }

    private static Ports ports(Vertx vertx, NodeView view, NodeControl control) {
        RestMeter meter = new RestMeter(view);
        meter.registry().bindEventLoops(vertx);
        return new Ports(vertx, view, control, InstantSource.system(), meter, SelfProbe.Pace.USUAL);
    }

    static Future<RestServer> start(Ports ports, RestConfig config) {
        Context home = ports.vertx().getOrCreateContext();
        return on(
                home,
                Listener.prepare(ports.vertx(), config)
                        .compose(prepared -> Listener.open(ports, prepared, config.listen().port()))
                        .map(listener -> {
                            RestServer server = new RestServer(ports, home, listener);
                            server.watch();
                            return server;
                        })
                        .recover(failure -> Future.failedFuture(explained(config, failure))));
    }

    private static <T> Future<T> on(Context context, Future<T> future) {
        Promise<T> promise = Promise.promise();
        future.onComplete(result ->
                context.runOnContext(_ -> promise.complete(result.result(), result.cause())));
        return promise.future();
    }

    private synchronized void watch() {
        if (!closed) {
            probe =
                    SelfProbe.start(
                            this::target, ports.meter()::lagSamples, ports.pace(), this::reopen);
        }
    }

    private SelfProbe.Target target() {
        Listener now = listener;
        RestConfig config = now.prepared().config();
        return new SelfProbe.Target(
                Listener.bindHost(config.listen().host()), now.port(), config.tls().isPresent());
    }

    /** The port in use. */
    public int port() {
        return listener.port();
    }

    /**
     * Applies another configuration. If the address changed, or TLS was turned on or off, the
     * listener reopens and running requests end. If that fails, the old listener is restored and
     * the future fails as in {@link #start}.
     */
    public Future<Void> reconfigure(RestConfig config) {
        return on(
                home,
                next(() ->
                        Listener.prepare(ports.vertx(), config)
                                .compose(this::change)
                                .recover(failure ->
                                        Future.failedFuture(explained(config, failure)))));
    }

    /** Reads the TLS files again, and keeps the port open. If that fails, the old ones stay. */
    public Future<Void> renewCertificates() {
        return on(
                home,
                next(() -> {
                    Listener.Prepared now = listener.prepared();
                    return ports.vertx()
                            .executeBlocking(() ->
                                    new Listener.Prepared(
                                            now.config(),
                                            now.config().tls().map(TlsMaterial::load),
                                            now.allowlist()))
                            .compose(renewed -> listener.adopt(Objects.requireNonNull(renewed)));
                }));
    }

    /** Runs changes one at a time. A failed change doesn't stop the next. */
    private synchronized Future<Void> next(Supplier<Future<Void>> change) {
        changes =
                changes.otherwise((Void) null)
                        .compose(_ -> isClosed() ? Future.succeededFuture() : change.get());
        return changes;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private Future<Void> change(Listener.Prepared next) {
        Listener.Prepared now = listener.prepared();
        if (sameSocket(now, next)) {
            return listener.adopt(next);
        }
        int oldPort = listener.port();
        return listener.close()
                .compose(_ -> Listener.open(ports, next, next.config().listen().port()))
                .recover(failure ->
                        Listener.open(ports, now, oldPort)
                                .compose(old -> {
                                    listener = old;
                                    return Future.failedFuture(failure);
                                }))
                .map(opened -> {
                    listener = opened;
                    LOG.atInfo()
                            .addKeyValue("address", next.config().listen())
                            .log("REST API reopened");
                    return null;
                });
    }

    /** Called when the self-check got no answer. */
    private synchronized void reopen(String failure) {
        if (reopening) {
            return;
        }
        reopening = true;
        LOG.atError()
                .addKeyValue("address", target())
                .addKeyValue("error", failure)
                .log("the REST API doesn't answer the agent's own check; reopening it");
        next(() ->
                        listener.close()
                                .compose(_ ->
                                        Listener.open(ports, listener.prepared(), listener.port()))
                                .map(opened -> {
                                    listener = opened;
                                    ports.meter().reopened();
                                    return (Void) null;
                                }))
                .onComplete(result -> reopened(result.cause()));
    }

    private synchronized void reopened(@Nullable Throwable failure) {
        reopening = false;
        if (failure == null) {
            LOG.atInfo().addKeyValue("address", target()).log("REST API reopened");
        } else {
            LOG.atError()
                    .addKeyValue("address", target())
                    .addKeyValue("error", String.valueOf(failure.getMessage()))
                    .log(
                            "can't reopen the REST API, so health checks of this node"
                                    + " fail; the agent keeps trying");
        }
    }

    private static boolean sameSocket(Listener.Prepared now, Listener.Prepared next) {
        return now.config().listen().host().equals(next.config().listen().host())
                && now.config().listen().port() == next.config().listen().port()
                && now.tls().isPresent() == next.tls().isPresent();
    }

    /** Closes the listener and all connections, after the change that is under way. */
    public Future<Void> close() {
        return last(() -> listener.close());
    }

    /**
     * Until {@code end} completes, it answers the checks that can drain a balancer. It disconnects
     * all other clients. Then it closes.
     */
    public Future<Void> closeAfter(Future<Void> end) {
        return last(() -> {
            listener.answerOnlyBalancers();
            return end.transform(_ -> listener.close());
        });
    }

    private synchronized Future<Void> last(Supplier<Future<Void>> change) {
        closed = true;
        if (probe != null) {
            probe.close();
        }
        changes = changes.otherwise((Void) null).compose(_ -> change.get());
        return on(home, changes);
    }

    private static Throwable explained(RestConfig config, Throwable failure) {
        if (failure instanceof IllegalArgumentException) {
            return failure;
        }
        String address = config.listen().host() + ":" + config.listen().port();
        String why =
                Optional.ofNullable(failure.getMessage())
                        .filter(_ -> !(failure instanceof BindException))
                        .orElse("the port is taken, or the address doesn't belong to this host");
        return new IllegalStateException(
                "Couldn't start a service on '"
                        + address
                        + "', please check your `restapi.listen` configuration ("
                        + why
                        + ")",
                failure);
    }
}
