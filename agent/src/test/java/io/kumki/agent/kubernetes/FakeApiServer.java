package io.kumki.agent.kubernetes;

import io.kumki.agent.postgres.TestKeys;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Kubernetes' rules for writes to an EndpointSlice. {@code make test-all ONLY=kubernetes} uses the
 * real server.
 */
final class FakeApiServer {

    private static final String PATH = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/";

    final int port;
    final AtomicInteger connections = new AtomicInteger();
    volatile String token = "first";

    private final Map<String, JsonObject> slices = new HashMap<>();
    private CompletableFuture<Runnable> delayed = CompletableFuture.completedFuture(() -> {});
    private int version;

    FakeApiServer(Vertx vertx, TestKeys keys) {
        for (String name : List.of("primary", "standbys")) {
            slices.put(
                    PATH + name, JsonObject.of("metadata", JsonObject.of("resourceVersion", "0")));
        }
        PemKeyCertOptions pair =
                new PemKeyCertOptions()
                        .setCertPath(keys.file("api.crt"))
                        .setKeyPath(keys.file("api.key"));
        port =
                vertx.createHttpServer(new HttpServerOptions().setSsl(true).setKeyCertOptions(pair))
                        .connectionHandler(_ -> connections.incrementAndGet())
                        .requestHandler(
                                request -> request.body().onSuccess(body -> answer(request, body)))
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
    }

    synchronized List<String> addresses(String name) {
        JsonArray endpoints = slice(PATH + name).getJsonArray("endpoints", JsonArray.of());
        return IntStream.range(0, endpoints.size())
                .mapToObj(i -> endpoints.getJsonObject(i).getJsonArray("addresses").getString(0))
                .toList();
    }

    synchronized String version(String name) {
        return version(slice(PATH + name));
    }

    /** The next write to the primary's slice takes effect only when the result is run. */
    synchronized CompletableFuture<Runnable> delayWrite() {
        delayed = new CompletableFuture<>();
        return delayed;
    }

    private JsonObject slice(String path) {
        return slices.getOrDefault(path, JsonObject.of());
    }

    private static String version(JsonObject slice) {
        return slice.getJsonObject("metadata").getString("resourceVersion");
    }

    private synchronized void answer(HttpServerRequest request, Buffer body) {
        if (!("Bearer " + token).equals(request.getHeader("Authorization"))) {
            request.response().setStatusCode(401).end();
        } else if (!slices.containsKey(request.uri())) {
            request.response().setStatusCode(404).end();
        } else if (request.method().equals(HttpMethod.GET)) {
            request.response().end(slice(request.uri()).encode());
        } else if (!request.uri().endsWith("primary")
                || !delayed.complete(() -> write(request, body))) {
            write(request, body);
        }
    }

    private synchronized void write(HttpServerRequest request, Buffer body) {
        JsonObject patch = body.toJsonObject();
        JsonObject stored = slice(request.uri());
        boolean current = version(patch).equals(version(stored));
        if (current && !patch.equals(stored)) {
            patch.getJsonObject("metadata").put("resourceVersion", String.valueOf(++version));
            slices.put(request.uri(), patch);
        }
        request.response().setStatusCode(current ? 200 : 409).end();
    }
}
