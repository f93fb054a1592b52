package io.kumki.restapi.server;

import io.kumki.dcs.json.Recipient;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.LenientRequest;
import io.kumki.restapi.http.ListeningSocket;
import io.kumki.restapi.http.LogText;
import io.kumki.restapi.http.Query;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.probes.DrainCheck;
import io.kumki.restapi.probes.ProbeRequest;
import io.kumki.restapi.probes.Probes;
import io.kumki.restapi.routes.Dashboard;
import io.kumki.restapi.routes.Endpoints;
import io.kumki.restapi.routes.HealthHandler;
import io.kumki.restapi.routes.ReplayWaiters;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The router of one listener. As in Patroni, the method and the first path segment select an
 * endpoint. Every other {@code GET}, {@code HEAD} or {@code OPTIONS} is a health check.
 *
 * <p>Used on the listener's event loop, except for {@link #adopt}.
 */
final class Routes implements Handler<HttpServerRequest> {

    private static final Logger LOG = LoggerFactory.getLogger(Routes.class);

    private static final Set<String> KNOWN_CHECKS = Set.copyOf(Probes.CHECKS);

    private final Router router;
    private final NodeView view;
    private final Endpoints endpoints;
    private final Connections connections;
    private final HealthHandler health;
    private final RequestLimiter limiter;
    private final JsonBodies bodies = new JsonBodies();
    private final Responder responder;
    private final AuditLog audit;
    private volatile RequestAccess access;
    private volatile boolean onlyBalancers;

    Routes(
            Vertx vertx,
            RestServer.Ports ports,
            Endpoints endpoints,
            Connections connections,
            RequestAccess access) {
        this.router = Router.router(vertx);
        this.view = ports.view();
        this.endpoints = endpoints;
        this.connections = connections;
        this.health =
                new HealthHandler(
                        view, endpoints.body(), new ReplayWaiters(vertx, view, ports.meter()));
        this.limiter = new RequestLimiter(vertx.getOrCreateContext());
        this.responder = new Responder(vertx, ports.clock());
        this.audit = new AuditLog(vertx);
        this.access = access;

        router.route().handler(this::logWhenAnswered).handler(this::checkRecipient);
        // the router tries routes in order, and nearly all requests are health checks
        healthRoute().handler(this::knownHealthCheck);
        endpoints.forEach(this::add);
        Dashboard.addRoutes(router, this::send);
        healthRoute().handler(this::healthCheck);
        router.route().handler(this::unsupportedMethod).failureHandler(this::failed);
        router.errorHandler(400, context -> finish(context, Failures.UNREADABLE));
    }

    /** On any thread. */
    void answerOnlyBalancers() {
        onlyBalancers = true;
    }

    void close() {
        audit.close();
    }

    /** Applies another configuration to later requests. */
    void adopt(RequestAccess other) {
        access = other;
    }

    @Override
    public void handle(HttpServerRequest request) {
        if (onlyBalancers
                && !DrainCheck.asked(
                        LenientRequest.pathOf(request),
                        Query.parse(LenientRequest.queryOf(request)))) {
            ListeningSocket.cut(channel(request));
        } else if (connections.admit(channel(request), view.nowNanos())) {
            router.handle(new LenientRequest(request));
        }
    }

    /** Answers a request whose request line or headers can't be parsed. */
    void invalid(HttpServerRequest request) {
        send(request, Failures.ofHead(request));
    }

    /** The handler of a request that {@link FastProbes} recognized. It takes the monotonic time. */
    LongFunction<Future<Answer>> answers(ProbeRequest request) {
        if (KNOWN_CHECKS.contains(request.path())) {
            return nowNanos -> Future.succeededFuture(health.get(request.path(), nowNanos));
        }
        Endpoint endpoint = endpoints.get("GET " + request.path().substring(1));
        Endpoint.Call call =
                new Endpoint.Call(
                        Query.NONE,
                        Map.of(),
                        request.accept(),
                        "",
                        "",
                        () -> Future.succeededFuture(false));
        return _ -> endpoint.handler().apply(call);
    }

    /** See {@link Responder#bytes}. */
    ByteBuf bytes(Answer.Document answer) {
        return responder.bytes(answer, access.config());
    }

    /** Whether no request may bypass {@link #handle}, because each is logged or filtered. */
    boolean seesEveryRequest() {
        return onlyBalancers || LOG.isDebugEnabled();
    }

    private Route healthRoute() {
        return router.route()
                .method(HttpMethod.GET)
                .method(HttpMethod.HEAD)
                .method(HttpMethod.OPTIONS);
    }

    /**
     * Access is checked before the body is read, so strangers can't fill the heap. Vert.x Web
     * allows that order only across separate routes.
     */
    private void add(String name, Endpoint endpoint) {
        if (!name.startsWith("GET ")) {
            route(name)
                    .handler(context -> {
                        audit.received(context, name.replace(" ", " /"));
                        context.next();
                    });
        }
        if (endpoint.protection() != Endpoint.Protection.OPEN) {
            route(name).handler(context -> checkClient(context, endpoint));
            route(name)
                    .handler(
                            SimpleAuthenticationHandler.create()
                                    .authenticate(
                                            context -> access.authenticate(context.request())));
        }
        Route route =
                route(name).handler(context -> refuseOrContinue(context, endpoint.before().get()));
        if (endpoint.body() != Endpoint.Body.NONE) {
            route.handler(context -> bodies.read(context, access.config().limits().inProgress()));
        }
        route.handler(context -> call(context, endpoint));
    }

    /** Paths aren't normalized: {@code /primary/../config} must not slip past a proxy's rules. */
    private Route route(String methodAndSegment) {
        String[] parts = methodAndSegment.split(" ", 2);
        return router.route(HttpMethod.valueOf(parts[0]), "/" + parts[1] + "/*")
                .useNormalizedPath(false);
    }

    /** Refuses a request that names another member or cluster. */
    private void checkRecipient(RoutingContext context) {
        Recipient named = Recipient.ofHeaders(context.request()::getHeader);
        if (named.equals(Recipient.ANY)) {
            context.next();
            return;
        }
        NodeSnapshot node = view.snapshot();
        refuseOrContinue(
                context,
                named.refusalBy(new Recipient(Optional.of(node.scope()), Optional.of(node.name())))
                        .map(why -> Answer.text(Recipient.MISDIRECTED, Answer.shown(why))));
    }

    private void checkClient(RoutingContext context, Endpoint endpoint) {
        context.request().pause(); // until the authentication handler, as a DNS lookup may follow
        access.check(context.vertx(), context.request(), endpoint.protection(), view)
                .onComplete(refusal -> refuseOrContinue(context, refusal), context::fail);
    }

    private static void refuseOrContinue(RoutingContext context, Optional<Answer> refusal) {
        refusal.map(Refusal::new).ifPresentOrElse(context::fail, context::next);
    }

    private void call(RoutingContext context, Endpoint endpoint) {
        HttpServerRequest request = context.request();
        Endpoint.Call call =
                new Endpoint.Call(
                        Query.parse(LenientRequest.queryOf(request)),
                        JsonBodies.parse(context, endpoint.body()),
                        Objects.requireNonNullElse(request.getHeader(HttpHeaders.ACCEPT), ""),
                        Objects.requireNonNullElse(request.getHeader("Last-Event-ID"), ""),
                        client(context),
                        () -> access.mayChange(context.vertx(), request, view));
        audit.started(context, call.body());
        int limit = access.config().limits().inProgress();
        sendWhenDone(context, endpoint.protection(), limiter.call(endpoint, call, limit));
    }

    private static String client(RoutingContext context) {
        String address = context.request().connection().remoteAddress().hostAddress();
        User user = context.user();
        String name = user == null ? null : user.subject();
        return name == null || name.isEmpty() ? address : name + " from " + address;
    }

    private void knownHealthCheck(RoutingContext context) {
        if (KNOWN_CHECKS.contains(context.request().path())) {
            healthCheck(context);
        } else {
            context.next();
        }
    }

    private void healthCheck(RoutingContext context) {
        sendWhenDone(context, Endpoint.Protection.OPEN, health.check(context.request()));
    }

    private void unsupportedMethod(RoutingContext context) {
        send(context.request(), Answer.unsupportedMethod(context.request().method().name()));
    }

    private void failed(RoutingContext context) {
        JsonBodies.discard(context.request());
        finish(context, Failures.ofRoute(context));
    }

    private void finish(RoutingContext context, Answer answer) {
        audit.answered(context, answer);
        send(context.request(), answer);
    }

    private void sendWhenDone(
            RoutingContext context, Endpoint.Protection protection, Future<Answer> answer) {
        if (protection != Endpoint.Protection.OPEN) {
            connections.working(channel(context.request()), view.nowNanos());
        } else if (!answer.isComplete()) {
            connections.reading(channel(context.request()), view.nowNanos());
        }
        answer.onComplete(result -> finish(context, result), context::fail);
    }

    private void send(HttpServerRequest request, Answer answer) {
        if (answer instanceof Answer.Stream) {
            connections.working(channel(request), view.nowNanos());
        } else {
            connections.answered(channel(request), view.nowNanos());
        }
        responder
                .send(request, answer, access.config())
                .onFailure(failure ->
                        LOG.atDebug()
                                .addKeyValue("client", request.remoteAddress())
                                .addKeyValue("error", failure.toString())
                                .log("the client disconnected before it received the answer"));
    }

    private void logWhenAnswered(RoutingContext context) {
        if (LOG.isDebugEnabled()) {
            HttpServerRequest request = context.request();
            long startedNanos = view.nowNanos();
            context.addHeadersEndHandler(_ ->
                    LOG.atDebug()
                            .addKeyValue("client", request.remoteAddress())
                            .addKeyValue("method", LogText.of(request.method().name()))
                            .addKeyValue("uri", LogText.of(request.uri()))
                            .addKeyValue("status", context.response().getStatusCode())
                            .addKeyValue("latencyMs", (view.nowNanos() - startedNanos) / 1_000_000)
                            .log("request answered"));
        }
        context.next();
    }

    private static Channel channel(HttpServerRequest request) {
        return ListeningSocket.channel(request.connection());
    }
}
