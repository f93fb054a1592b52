package io.kumki.agent.features.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The chart's release "shop" in a {@link FakeApiServer}, which enforces the Jobs' Role. */
public final class Release implements AutoCloseable {

    public static final String KEYS = "shop-generated-keys";
    static final String PASSWORDS = "shop-passwords";
    static final String TWO_MEMBERS = "replicas=2";
    static final String SECRETS = "/api/v1/namespaces/default/secrets/";
    static final String SERVICES = "/api/v1/namespaces/default/services/";
    static final String JOBS = "/apis/batch/v1/namespaces/default/jobs/";

    /** The same values always give the same objects, and Helm costs as much as a Job. */
    private static final Map<String, JsonNode> RENDERED = new ConcurrentHashMap<>();

    final Vertx vertx = Vertx.vertx();
    final InProcessKumkictl kumkictl = new InProcessKumkictl(vertx);
    final FakeApiServer api;
    private final Path home;
    private volatile JsonNode objects = MissingNode.getInstance();

    public Release(Path home) {
        this.home = home;
        api = new FakeApiServer(vertx);
        api.allows = (verb, path) -> roleAllows("shop-keys", verb, path);
    }

    /** As {@code helm template --set VALUES | kubectl apply} does, but no Job starts. */
    public Release apply(String values) throws IOException, InterruptedException {
        return apply(Helm.CHART, values);
    }

    Release apply(String chart, String values) throws IOException, InterruptedException {
        JsonNode known = RENDERED.get(chart + values);
        objects = known == null ? Helm.objects("template", "shop", chart, "--set", values) : known;
        RENDERED.put(chart + values, objects);
        Map.of("Secret", SECRETS, "Service", SERVICES, "Job", JOBS)
                .forEach((kind, path) -> {
                    for (JsonNode object : objects.required(kind)) {
                        JsonObject stored = new JsonObject();
                        for (String field : List.of("metadata", "data")) {
                            if (object.has(field)) {
                                stored.put(field, new JsonObject(object.get(field).toString()));
                            }
                        }
                        api.objects.merge(
                                path + object.requiredAt("/metadata/name").asText(), stored);
                    }
                });
        return this;
    }

    /** A new pod of the Job "prepare", "keys", "apply" or "test". */
    public JobPod job(String name) throws IOException {
        return new JobPod(
                this,
                objects.requiredAt("/Job/shop-" + name + "/spec/template/spec"),
                Files.createTempDirectory(home, name));
    }

    /** The members' first init container, with its paths below that directory. */
    JobPod firstInitContainer(Path root) throws IOException {
        ObjectNode pod = objects.requiredAt("/StatefulSet/shop/spec/template/spec").deepCopy();
        return new JobPod(this, pod.set("containers", pod.required("initContainers")), root);
    }

    /** The name of the Job "keys", with the checksum of the current values. */
    String keysJob() {
        return objects.requiredAt("/Job/shop-keys/metadata/name").asText();
    }

    /** Those of the members' variables that have a plain value. */
    public Map<String, String> memberVariables() {
        return JobPod.variables(
                objects.requiredAt("/StatefulSet/shop/spec/template/spec/containers/0"));
    }

    /** The keys of Secrets without which a member's pod doesn't start, as {@code SECRET/KEY}. */
    List<String> requiredKeys() {
        return objects.requiredAt("/StatefulSet").findValues("secret").stream()
                .flatMap(volume ->
                        volume.path("items")
                                .valueStream()
                                .map(item ->
                                        volume.required("secretName").asText()
                                                + "/"
                                                + item.required("key").asText()))
                .toList();
    }

    /** Empty if the Secret doesn't exist. */
    public Map<String, String> secret(String name) {
        Map<String, String> values = new TreeMap<>();
        JsonObject data =
                api.objects
                        .get(SECRETS + name)
                        .orElse(JsonObject.of())
                        .getJsonObject("data", JsonObject.of());
        for (String key : data.fieldNames()) {
            values.put(key, new String(Base64.getDecoder().decode(data.getString(key)), UTF_8));
        }
        return values;
    }

    /** Changes or adds these keys. */
    void store(String secret, Map<String, String> values) {
        JsonObject data = new JsonObject();
        values.forEach((key, value) ->
                data.put(key, Base64.getEncoder().encodeToString(value.getBytes(UTF_8))));
        api.objects.merge(SECRETS + secret, JsonObject.of("data", data));
    }

    /** Writes the Secret's files now and after each change, as the kubelet does. */
    public void mount(String secret, Path directory) throws IOException {
        write(secret, directory);
        api.writes =
                write -> {
                    try {
                        write.apply();
                        write(secret, directory);
                        write.answer();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                };
    }

    void write(String secret, Path directory) throws IOException {
        Files.createDirectories(directory);
        for (Map.Entry<String, String> key : secret(secret).entrySet()) {
            Path file = Files.writeString(Files.createTempFile(home, "", ""), key.getValue());
            Files.move(file, directory.resolve(key.getKey()), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    boolean roleAllows(String role, String verb, String path) {
        String[] parts = path.replaceFirst(".*/namespaces/default/", "").split("/", 2);
        String group = path.startsWith("/apis/") ? path.split("/", -1)[2] : "";
        return objects.requiredAt("/Role/" + role + "/rules")
                .valueStream()
                .filter(rule -> has(rule, "apiGroups", group) && has(rule, "resources", parts[0]))
                .filter(rule -> has(rule, "verbs", verb))
                .anyMatch(rule ->
                        rule.path("resourceNames").isEmpty()
                                || parts.length == 2 && has(rule, "resourceNames", parts[1]));
    }

    private static boolean has(JsonNode rule, String list, String value) {
        return rule.path(list).valueStream().anyMatch(item -> item.asText().equals(value));
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
