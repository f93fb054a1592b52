package io.kumki.restapi.server;

import io.kumki.common.background.Background;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.events.EventStreams;
import io.kumki.restapi.http.ListeningSocket;
import io.kumki.restapi.routes.Endpoints;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One open socket with its connections and its thread. */
final class Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

    /** The least time between two searches for silent connections. */
    private static final long SWEEP_MILLIS = 1_000;

    /**
     * Load balancers connect in bursts. {@code request_queue_size} limits requests, not
     * connections.
     */
    private static final int BACKLOG = 256;

    private static final int MAX_REQUEST_LINE = 8 << 10;

    private static final int MAX_HEADERS = 16 << 10;

    /** This long, because a connection that watches this machine never begins its handshake. */
    private static final long HANDSHAKE_SECONDS = Connections.FIRST_SILENCE.toSeconds();

    private static final long LAG_MILLIS = 5_000;

    /** The longest wait for the listener's thread when closing. */
    private static final long CLOSE_MILLIS = 2_000;

    private final Vertx vertx;
    private final HttpServer server;
    private final ListeningSocket socket;
    private final Routes routes;
    private final EventStreams streams;
    private volatile Prepared prepared;

    /** A configuration with everything that had to be read from files and resolved. */
    record Prepared(RestConfig config, Optional<TlsMaterial> tls, Networks allowlist) {}

    private Listener(
            Vertx vertx,
            HttpServer server,
            ListeningSocket socket,
            Routes routes,
            EventStreams streams,
            Prepared prepared) {
        this.vertx = vertx;
        this.server = server;
        this.socket = socket;
        this.routes = routes;
        this.streams = streams;
        this.prepared = prepared;
    }

    /** Reads files and resolves names, off the event loop. */
    static Future<Prepared> prepare(Vertx vertx, RestConfig config) {
        return vertx.executeBlocking(() ->
                        new Prepared(
                                config,
                                config.tls().map(TlsMaterial::load),
                                Networks.resolve(config.allowlist().entries())))
                .map(prepared -> Objects.requireNonNull(prepared));
    }

    /**
     * Opens the socket on a separate thread, so that probes are answered even if the loop hangs.
     *
     * @param port overrides the configured port
     */
    static Future<Listener> open(RestServer.Ports ports, Prepared prepared, int port) {
        Promise<Listener> opened = Promise.promise();
        // creating a Vert.x instance is slow, and the caller's thread may be the loop's
        Background.virtual("rest-listener")
                .run(() -> {
                    ListeningSocket socket = new ListeningSocket();
                    Connections connections = new Connections(ports.meter());
                    Vertx vertx =
                            Vertx.builder()
                                    .with(singleThreadOptions())
                                    .withTransport(
                                            new WatchedTransport(
                                                    socket::listening,
                                                    channel ->
                                                            connections.accepted(
                                                                    channel,
                                                                    ports.view()::nowNanos)))
                                    .build();
                    // an exception must fail the future, or the caller would wait indefinitely
                    vertx.runOnContext(_ ->
                            Future.succeededFuture()
                                    .compose(_ ->
                                            bind(vertx, ports, prepared, port, socket, connections))
                                    .onFailure(_ -> vertx.close())
                                    .onComplete(opened));
                })
                .onFailure(opened::tryFail);
        return opened.future();
    }

    private static VertxOptions singleThreadOptions() {
        return new VertxOptions()
                .setBlockedThreadCheckInterval(LAG_MILLIS)
                .setEventLoopPoolSize(1)
                .setWorkerPoolSize(2)
                .setInternalBlockingPoolSize(1)
                .setFileSystemOptions(
                        new FileSystemOptions()
                                .setFileCachingEnabled(false)
                                .setClassPathResolvingEnabled(false));
    }

    private static Future<Listener> bind(
            Vertx vertx,
            RestServer.Ports ports,
            Prepared prepared,
            int port,
            ListeningSocket socket,
            Connections connections) {
        NodeView view = ports.view();
        EventStreams streams = new EventStreams(vertx, view, ports.clock(), ports.meter());
        HttpServer server = vertx.createHttpServer(options(prepared).setPort(port));
        Endpoints endpoints =
                new Endpoints(vertx, view, ports.control(), ports.clock(), ports.meter(), streams);
        Routes routes = new Routes(vertx, ports, endpoints, connections, access(prepared));
        server.connectionHandler(connection -> {
            connections.opened(connection, view.nowNanos());
            if (prepared.tls().isEmpty()) {
                ListeningSocket.channel(connection)
                        .pipeline()
                        .addFirst(new FastProbes(routes, connections, view, ports.meter()));
            }
        });
        server.requestHandler(routes);
        server.invalidRequestHandler(routes::invalid);
        return server.listen()
                .map(listening -> {
                    sweepAndMeasureLag(vertx, ports, connections);
                    streams.begin();
                    return new Listener(vertx, listening, socket, routes, streams, prepared);
                });
    }

    /** One timer does both, because each timer wakes an idle agent. */
    private static void sweepAndMeasureLag(
            Vertx vertx, RestServer.Ports ports, Connections connections) {
        Duration untilNext = connections.closeSilent(ports.view().nowNanos());
        long millis = Math.clamp(untilNext.toMillis() + 1, SWEEP_MILLIS, LAG_MILLIS);
        long dueNanos = ports.view().nowNanos() + millis * 1_000_000;
        vertx.setTimer(
                millis,
                _ -> {
                    ports.meter().lagged(ports.view().nowNanos() - dueNanos);
                    sweepAndMeasureLag(vertx, ports, connections);
                });
    }

    private static RequestAccess access(Prepared prepared) {
        return new RequestAccess(prepared.config(), prepared.allowlist());
    }

    private static HttpServerOptions options(Prepared prepared) {
        RestConfig.Listen listen = prepared.config().listen();
        HttpServerOptions options = new HttpServerOptions();
        options.setHost(bindHost(listen.host()))
                .setPort(listen.port())
                .setAcceptBacklog(BACKLOG)
                .setTcpKeepAlive(true)
                .setSslHandshakeTimeout(HANDSHAKE_SECONDS)
                .setMaxInitialLineLength(MAX_REQUEST_LINE)
                .setMaxHeaderSize(MAX_HEADERS)
                .setHandle100ContinueAutomatically(true)
                .setHttp2ClearTextEnabled(false)
                .setUseAlpn(false);
        prepared.tls().map(TlsMaterial::options).ifPresent(tls -> secure(options, tls));
        return options;
    }

    private static void secure(HttpServerOptions options, ServerSSLOptions tls) {
        options.setSsl(true)
                .setKeyCertOptions(tls.getKeyCertOptions())
                .setClientAuth(tls.getClientAuth());
        if (tls.getTrustOptions() != null) {
            options.setTrustOptions(tls.getTrustOptions());
        }
        tls.getEnabledCipherSuites().forEach(options::addEnabledCipherSuite);
    }

    /** The wildcard address includes IPv6 if the system supports it. */
    static String bindHost(String host) {
        if (host.isEmpty() || host.equals("*")) {
            return "0.0.0.0";
        }
        return host.startsWith("[") && host.endsWith("]")
                ? host.substring(1, host.length() - 1)
                : host;
    }

    Prepared prepared() {
        return prepared;
    }

    int port() {
        return server.actualPort();
    }

    /**
     * Applies another configuration to later requests on the same socket, and its TLS settings to
     * later connections. If it fails, the old one stays.
     */
    Future<Void> adopt(Prepared next) {
        Future<Void> secured =
                next.tls().equals(prepared.tls())
                        ? Future.succeededFuture()
                        : renew(next.tls().orElseThrow());
        return secured.map(_ -> {
            prepared = next;
            routes.adopt(access(next));
            return null;
        });
    }

    private Future<Void> renew(TlsMaterial tls) {
        // forced, because Vert.x doesn't compare all options
        return server.updateSSLOptions(
                        tls.options().setSslHandshakeTimeout(HANDSHAKE_SECONDS), true)
                .onSuccess(_ ->
                        LOG.info(
                                "the REST API uses its new TLS files and settings for new connections"))
                .mapEmpty();
    }

    void answerOnlyBalancers() {
        routes.answerOnlyBalancers();
    }

    /**
     * Closes the socket and all connections. Completes successfully even if the listener's thread
     * hangs.
     */
    Future<Void> close() {
        streams.end();
        routes.close();
        Promise<Void> closed = Promise.promise();
        socket.close().compose(_ -> server.close()).onComplete(_ -> closed.tryComplete());
        CompletableFuture.delayedExecutor(CLOSE_MILLIS, TimeUnit.MILLISECONDS)
                .execute(closed::tryComplete);
        return closed.future().onComplete(_ -> vertx.close());
    }
}
