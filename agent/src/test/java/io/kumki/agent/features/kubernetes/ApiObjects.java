package io.kumki.agent.features.kubernetes;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** The objects of a {@link FakeApiServer} by their paths, with Kubernetes' rules for writes. */
final class ApiObjects {

    private final Map<String, JsonObject> objects = new TreeMap<>();
    private int version;

    synchronized Optional<JsonObject> get(String path) {
        return Optional.ofNullable(objects.get(path)).map(JsonObject::copy);
    }

    /** It grows with each write that changes anything. */
    synchronized int version() {
        return version;
    }

    /**
     * Applies a merge patch (RFC 7386), and creates the object if it is missing.
     *
     * @return false if the patch names a {@code resourceVersion} that isn't the current one
     */
    synchronized boolean merge(String path, JsonObject patch) {
        JsonObject stored =
                get(path)
                        .orElseGet(() ->
                                JsonObject.of(
                                        "metadata",
                                        JsonObject.of("uid", UUID.randomUUID().toString())));
        JsonObject changed = merged(stored, patch);
        if (!versionOf(changed).equals(versionOf(stored))) {
            return false;
        }
        if (!changed.equals(stored)) {
            changed.getJsonObject("metadata").put("resourceVersion", String.valueOf(++version));
            objects.put(path, changed);
        }
        return true;
    }

    /**
     * @param selector such as {@code a=1,b!=2}
     */
    synchronized void deleteAll(String collection, String selector) {
        if (objects.entrySet().removeIf(object -> isIn(collection, selector, object))) {
            version++;
        }
    }

    synchronized JsonObject list(String collection, String selector) {
        JsonArray items = new JsonArray();
        objects.entrySet().stream()
                .filter(object -> isIn(collection, selector, object))
                .forEach(object -> items.add(object.getValue().copy()));
        return JsonObject.of("items", items);
    }

    private static boolean isIn(
            String collection, String selector, Map.Entry<String, JsonObject> object) {
        return object.getKey().startsWith(collection + "/")
                && Stream.of(selector.split(",", -1))
                        .allMatch(term -> selects(term, object.getValue()));
    }

    static String versionOf(JsonObject object) {
        return object.getJsonObject("metadata").getString("resourceVersion", "");
    }

    private static boolean selects(String term, JsonObject object) {
        String[] sides = term.split("!?=", 2);
        JsonObject labels =
                object.getJsonObject("metadata").getJsonObject("labels", JsonObject.of());
        return term.isEmpty() || sides[1].equals(labels.getString(sides[0])) != term.contains("!=");
    }

    private static JsonObject merged(JsonObject stored, JsonObject patch) {
        JsonObject result = stored.copy();
        for (String name : patch.fieldNames()) {
            switch (patch.getValue(name)) {
                case null -> result.remove(name);
                case JsonObject inner ->
                        result.put(
                                name, merged(result.getJsonObject(name, JsonObject.of()), inner));
                case Object value -> result.put(name, value);
            }
        }
        return result;
    }
}
