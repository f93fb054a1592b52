package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** As much of an API server as Helm needs to render a release, and to look up its StatefulSets. */
final class FakeCluster implements AutoCloseable {

    private static final Map<String, List<String>> KINDS =
            Map.of(
                    "v1", List.of("Secret", "Service", "ConfigMap", "ServiceAccount"),
                    "apps/v1", List.of("StatefulSet"),
                    "batch/v1", List.of("Job"),
                    "policy/v1", List.of("PodDisruptionBudget"),
                    "discovery.k8s.io/v1", List.of("EndpointSlice"),
                    "networking.k8s.io/v1", List.of("NetworkPolicy"),
                    "rbac.authorization.k8s.io/v1", List.of("Role", "RoleBinding"),
                    "security.openshift.io/v1", List.of("SecurityContextConstraint"));

    private final Vertx vertx = Vertx.vertx();
    private final Path kubeconfig;
    private volatile JsonNode statefulSets = MissingNode.getInstance();
    private volatile boolean openShift;

    FakeCluster(Path directory) throws IOException {
        int port =
                vertx.createHttpServer()
                        .requestHandler(this::answer)
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        kubeconfig =
                Files.writeString(
                        Files.createTempFile(directory, "kubeconfig", ""),
                        """
                        clusters: [{name: a, cluster: {server: "http://127.0.0.1:%d"}}]
                        contexts: [{name: a, context: {cluster: a}}]
                        current-context: a
                        """
                                .formatted(port));
    }

    /** The objects that an installation would apply, or an upgrade after {@link #deploy}. */
    JsonNode render(String chart, String values) throws IOException, InterruptedException {
        return Helm.objects(arguments(chart, values));
    }

    /** Why a chart refuses an installation or an upgrade. */
    String refusal(String chart, String values) throws IOException, InterruptedException {
        Helm.Result result = Helm.run(arguments(chart, values));
        assertThat(result.code()).as(result.output()).isEqualTo(1);
        return result.output();
    }

    void becomeOpenShift() {
        openShift = true;
    }

    void deploy(JsonNode objects) {
        statefulSets = objects.required("StatefulSet");
    }

    private String[] arguments(String chart, String values) {
        return new String[] {
            "template",
            "shop",
            chart,
            "--set=" + values,
            "--kubeconfig=" + kubeconfig,
            "--is-upgrade=" + !statefulSets.isMissingNode(),
            "--dry-run=server",
            "--take-ownership",
            "--disable-openapi-validation",
            "--qps=1000"
        };
    }

    private void answer(HttpServerRequest request) {
        Optional<JsonObject> body = bodyOf(Objects.requireNonNull(request.path()));
        request.response()
                .setStatusCode(body.isPresent() ? 200 : 404)
                .putHeader("Content-Type", "application/json")
                .end(body.map(JsonObject::encode).orElse(""));
    }

    private Optional<JsonObject> bodyOf(String path) {
        String version = path.replaceFirst("^/apis?/", "");
        if (KINDS.containsKey(version)) {
            return Optional.of(
                    JsonObject.of("groupVersion", version, "resources", resources(version)));
        }
        if (path.contains("/statefulsets/")) {
            return statefulSets
                    .optional(path.replaceFirst(".*/", ""))
                    .map(found -> new JsonObject(found.toString()));
        }
        if (path.endsWith("/statefulsets") || path.endsWith("/secrets")) {
            return Optional.of(
                    JsonObject.of("apiVersion", "v1", "kind", "SecretList", "items", List.of()));
        }
        return Optional.ofNullable(
                switch (path) {
                    case "/version" ->
                            JsonObject.of("major", "1", "minor", "35", "gitVersion", "v1.35.0");
                    case "/api" -> JsonObject.of("versions", List.of("v1"));
                    case "/apis" -> JsonObject.of("groups", groups().toList());
                    default -> null;
                });
    }

    private Stream<JsonObject> groups() {
        return KINDS.keySet().stream()
                .filter(version ->
                        version.contains("/") && (openShift || !version.contains("openshift")))
                .map(version ->
                        JsonObject.of(
                                "name",
                                version.replace("/v1", ""),
                                "versions",
                                List.of(JsonObject.of("groupVersion", version, "version", "v1"))));
    }

    private static List<JsonObject> resources(String version) {
        return KINDS.getOrDefault(version, List.of()).stream()
                .map(kind ->
                        JsonObject.of(
                                "kind",
                                kind,
                                "name",
                                kind.toLowerCase(Locale.ROOT) + "s",
                                "namespaced",
                                true))
                .toList();
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
