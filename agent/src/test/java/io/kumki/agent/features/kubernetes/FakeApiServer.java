package io.kumki.agent.features.kubernetes;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;

/**
 * The calls of Kubernetes' API that the agents and the chart's Jobs use. {@code make test-all
 * ONLY=kubernetes} uses the real server.
 */
final class FakeApiServer {

    private static final String MERGE = "application/merge-patch+json";
    private static final String APPLY = "application/apply-patch+yaml";

    /** Decides when a write takes effect, and whether its answer arrives. */
    @FunctionalInterface
    interface Writes {
        void handle(Write write);
    }

    /** A request that may change objects. It has no effect until {@link #apply}. */
    final class Write {
        final String path;
        private final HttpServerRequest request;
        private final Buffer body;
        private int status;

        private Write(HttpServerRequest request, Buffer body) {
            this.path = pathOf(request);
            this.request = request;
            this.body = body;
        }

        /** Returns whether any object has changed. */
        boolean apply() {
            int before = objects.version();
            status = write(request, body);
            return objects.version() != before;
        }

        void answer() {
            respond(request, status);
        }

        void loseAnswer() {
            var _ = request.connection().close();
        }

        void complete() {
            apply();
            answer();
        }
    }

    /** Without TLS, which would double the cost of the Jobs' tests. */
    final int plainPort;

    final ApiObjects objects = new ApiObjects();
    final AtomicInteger connections = new AtomicInteger();
    final AtomicInteger conflicts = new AtomicInteger();
    volatile String token = "first";
    volatile Writes writes = Write::complete;

    /** Takes a verb of a Role, and a path. */
    volatile BiPredicate<String, String> allows = (_, _) -> true;

    private final Vertx vertx;

    FakeApiServer(Vertx vertx) {
        this.vertx = vertx;
        plainPort = listen(new HttpServerOptions());
    }

    /**
     * Opens a port with TLS, and returns its number.
     *
     * @param keys the directory of {@code api.crt} and {@code api.key}
     */
    int listenWithTls(Path keys) {
        PemKeyCertOptions pair =
                new PemKeyCertOptions()
                        .setCertPath(keys.resolve("api.crt").toString())
                        .setKeyPath(keys.resolve("api.key").toString());
        return listen(new HttpServerOptions().setSsl(true).setKeyCertOptions(pair));
    }

    private int listen(HttpServerOptions options) {
        return vertx.createHttpServer(options)
                .connectionHandler(_ -> connections.incrementAndGet())
                .requestHandler(request -> request.body().onSuccess(body -> answer(request, body)))
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    private void answer(HttpServerRequest request, Buffer body) {
        if (!("Bearer " + token).equals(request.getHeader("Authorization"))) {
            respond(request, 401);
        } else if (!allows.test(verb(request.method()), pathOf(request))) {
            respond(request, 403);
        } else if (request.method().equals(HttpMethod.GET)
                && request.params().contains("labelSelector")) {
            request.response()
                    .end(
                            objects.list(pathOf(request), request.getParam("labelSelector", ""))
                                    .encode());
        } else if (request.method().equals(HttpMethod.GET)) {
            respond(request, objects.get(pathOf(request)).isPresent() ? 200 : 404);
        } else {
            writes.handle(new Write(request, body));
        }
    }

    private static String pathOf(HttpServerRequest request) {
        return Objects.requireNonNull(request.path());
    }

    private static String verb(HttpMethod method) {
        return switch (method.name()) {
            case "GET" -> "get";
            case "PATCH" -> "patch";
            case "DELETE" -> "deletecollection";
            default -> "unsupported";
        };
    }

    /** Returns the status. Only an apply creates an object, and only with the right to do so. */
    private int write(HttpServerRequest request, Buffer body) {
        String path = pathOf(request);
        if (request.method().equals(HttpMethod.DELETE)) {
            objects.deleteAll(path, request.getParam("labelSelector", ""));
            return 200;
        }
        String type = request.getHeader("Content-Type");
        boolean applies = APPLY.equals(type) && request.params().contains("fieldManager");
        if (!applies && !MERGE.equals(type)) {
            return 415;
        }
        boolean exists = objects.get(path).isPresent();
        if (!exists && !(applies && allows.test("create", path))) {
            return applies ? 403 : 404;
        }
        if (!objects.merge(path, body.toJsonObject())) {
            conflicts.incrementAndGet();
            return 409;
        }
        return exists ? 200 : 201;
    }

    private void respond(HttpServerRequest request, int status) {
        JsonObject body =
                objects.get(pathOf(request))
                        .filter(_ -> status < 300)
                        .orElse(JsonObject.of("kind", "Status", "code", status));
        request.response().setStatusCode(status).end(body.encode());
    }
}
