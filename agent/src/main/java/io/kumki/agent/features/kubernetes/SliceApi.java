package io.kumki.agent.features.kubernetes;

import io.kumki.agent.config.SliceSettings;
import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.cluster.Site;
import io.kumki.restapi.http.Json;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;

/** The calls to Kubernetes' API server. On the loop's context. */
final class SliceApi {

    private static final Duration LIMIT = Duration.ofSeconds(3);
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    record Slice(String name, String version, Set<String> addresses) {}

    private record Reply(int status, Buffer body) {}

    private final Vertx vertx;
    private final SliceSettings settings;
    private final LoopClock clock;
    private final HttpClient client;

    SliceApi(Vertx vertx, SliceSettings settings, LoopClock clock) {
        this.vertx = vertx;
        this.settings = settings;
        this.clock = clock;
        this.client =
                vertx.createHttpClient(
                        new HttpClientOptions().setConnectTimeout((int) LIMIT.toMillis()));
    }

    Future<Slice> read(String name) {
        return call(HttpMethod.GET, name, Buffer.buffer()).map(reply -> parse(name, reply.body()));
    }

    /** The zone of each pod in the slices that have these labels, by the pod's name. */
    Future<Map<String, Optional<Site>>> zones(String selector) {
        return send(HttpMethod.GET, "?labelSelector=" + encoded(selector), Buffer.buffer())
                .compose(reply ->
                        reply.status() == 200
                                ? Future.succeededFuture(parseZones(reply.body()))
                                : Future.failedFuture(new IOException(refusal(reply))));
    }

    /** Returns false if the slice has changed since it was read. */
    Future<Boolean> replace(Slice read, Set<String> addresses) {
        // Kubernetes keeps the version if a write changes nothing, so the annotation always
        // differs.
        Map<String, Object> metadata =
                Map.of(
                        "resourceVersion",
                        read.version(),
                        "annotations",
                        Map.of("kumki.io/replaces", read.version()));
        List<?> endpoints =
                addresses.stream()
                        .sorted()
                        .map(address ->
                                Map.of(
                                        "addresses",
                                        List.of(address),
                                        "conditions",
                                        Map.of("ready", true)))
                        .toList();
        return call(
                        HttpMethod.PATCH,
                        read.name(),
                        Json.write(Map.of("metadata", metadata, "endpoints", endpoints)))
                .map(reply -> reply.status() != CONFLICT);
    }

    private Future<Reply> call(HttpMethod method, String name, Buffer body) {
        return send(method, "/" + encoded(name), body)
                .compose(reply ->
                        reply.status() == 200 || reply.status() == CONFLICT
                                ? Future.succeededFuture(reply)
                                : Future.failedFuture(new IOException(refusal(name, reply))));
    }

    /**
     * @param tail follows the path of the namespace's slices
     */
    private Future<Reply> send(HttpMethod method, String tail, Buffer body) {
        Future<Reply> answer =
                vertx.executeBlocking(() -> request(method, tail), false)
                        .compose(options ->
                                HostNames.open(vertx, client, Objects.requireNonNull(options)))
                        .compose(request ->
                                request.send(body)
                                        .compose(response ->
                                                response.body()
                                                        .map(text ->
                                                                new Reply(
                                                                        response.statusCode(),
                                                                        text))));
        return Within.limit(
                answer,
                LIMIT,
                clock,
                () -> new TimeoutException("no answer in " + LIMIT.toSeconds() + " s"));
    }

    private static String refusal(String name, Reply reply) {
        if (reply.status() == NOT_FOUND) {
            return "the EndpointSlice %s doesn't exist, so its Service refuses all clients; the chart's Job \"keys\" creates it, so delete that Job and apply the chart again"
                    .formatted(name);
        }
        return refusal(reply);
    }

    private static String refusal(Reply reply) {
        String text = reply.body().getString(0, Math.min(400, reply.body().length()));
        return "the API server answered " + reply.status() + ": " + text;
    }

    /** Reads the account's files for each call, because Kubernetes replaces them. */
    private RequestOptions request(HttpMethod method, String tail) throws IOException {
        return new RequestOptions()
                .setMethod(method)
                .setHost(settings.apiServer().host())
                .setPort(settings.apiServer().port())
                .setURI(
                        "/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices%s"
                                .formatted(account("namespace"), tail))
                .setSsl(true)
                .setSslOptions(
                        new ClientSSLOptions()
                                .setHostnameVerificationAlgorithm("HTTPS")
                                .setTrustOptions(
                                        new PemTrustOptions()
                                                .addCertValue(Buffer.buffer(account("ca.crt")))))
                .setTimeout(LIMIT.toMillis())
                .putHeader("Authorization", "Bearer " + account("token"))
                .putHeader("User-Agent", "kumki")
                .putHeader("Content-Type", "application/merge-patch+json");
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private String account(String file) throws IOException {
        return Files.readString(settings.account().resolve(file)).strip();
    }

    private static Slice parse(String name, Buffer body) {
        Map<?, ?> slice = Json.object(body).orElse(Map.of());
        if (!(slice.get("metadata") instanceof Map<?, ?> metadata
                && metadata.get("resourceVersion") instanceof String version)) {
            throw new IllegalArgumentException("the API server's answer has no resourceVersion");
        }
        Set<String> addresses = new TreeSet<>();
        for (Map<?, ?> endpoint : objects(slice, "endpoints")) {
            if (endpoint.get("addresses") instanceof List<?> listed) {
                listed.forEach(address -> addresses.add(String.valueOf(address)));
            }
        }
        return new Slice(name, version, addresses);
    }

    private static Map<String, Optional<Site>> parseZones(Buffer body) {
        Map<?, ?> list =
                Json.object(body)
                        .orElseThrow(() ->
                                new IllegalArgumentException("the API server's answer isn't JSON"));
        Map<String, Optional<Site>> zones = new TreeMap<>();
        for (Map<?, ?> slice : objects(list, "items")) {
            for (Map<?, ?> endpoint : objects(slice, "endpoints")) {
                if (endpoint.get("targetRef") instanceof Map<?, ?> pod
                        && pod.get("name") instanceof String name) {
                    zones.put(
                            name,
                            endpoint.get("zone") instanceof String zone
                                    ? Site.parse(zone)
                                    : Optional.empty());
                }
            }
        }
        return zones;
    }

    /** Kubernetes writes an empty list as null, or leaves it out. */
    private static List<Map<?, ?>> objects(Map<?, ?> parent, String field) {
        List<Map<?, ?>> objects = new ArrayList<>();
        if (parent.get(field) instanceof List<?> items) {
            for (Object item : items) {
                if (item instanceof Map<?, ?> object) {
                    objects.add(object);
                }
            }
        }
        return objects;
    }
}
