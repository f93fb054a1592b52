package io.kumki.dcs.json;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Changes to the dynamic configuration as {@code PATCH /config} and {@code kumkictl edit-config}
 * make them.
 *
 * <p>Objects are merged level by level, and {@code null} removes an existing entry. Any other value
 * replaces the entry if its <em>text</em> differs, so {@code "5"} doesn't replace {@code 5}. An
 * object that is new or replaces a scalar is stored as given, nulls included. All of this matches
 * Patroni.
 */
public final class ConfigPatch {

    private ConfigPatch() {}

    /**
     * The configuration after the patch; neither argument is changed.
     *
     * @param current nested maps, lists and scalars
     * @param patch the changes, with nulls for entries to remove
     */
    public static Map<String, @Nullable Object> apply(
            Map<String, ? extends @Nullable Object> current,
            Map<String, ? extends @Nullable Object> patch) {
        Map<String, @Nullable Object> merged = new LinkedHashMap<>(current);
        patch.forEach((key, value) -> applyEntry(merged, key, value));
        return merged;
    }

    private static void applyEntry(
            Map<String, @Nullable Object> merged, String key, @Nullable Object value) {
        Object old = merged.get(key);
        if (value == null) {
            merged.remove(key);
        } else if (value instanceof Map<?, ?> object && old instanceof Map<?, ?> oldObject) {
            merged.put(key, apply(byName(oldObject), byName(object)));
        } else if (old == null
                || old instanceof Map
                || value instanceof Map
                || !sameText(old, value)) {
            merged.put(key, value);
        }
    }

    /**
     * Whether two configurations have the same keys at every level, and leaves with the same text.
     */
    public static boolean same(@Nullable Object a, @Nullable Object b) {
        if (a instanceof Map<?, ?> left && b instanceof Map<?, ?> right) {
            return left.keySet().equals(right.keySet())
                    && left.entrySet().stream()
                            .allMatch(entry -> same(entry.getValue(), right.get(entry.getKey())));
        }
        return !(a instanceof Map) && !(b instanceof Map) && sameText(a, b);
    }

    private static boolean sameText(@Nullable Object a, @Nullable Object b) {
        return text(a).equals(text(b));
    }

    /** A leaf as text. A string is quoted only inside a list, where it differs from a number. */
    private static String text(@Nullable Object value) {
        return value instanceof String string ? string : quoted(value);
    }

    private static String quoted(@Nullable Object value) {
        return switch (value) {
            case null -> "None";
            case Boolean flag -> flag ? "True" : "False";
            case String string -> "'" + string + "'";
            case List<?> list ->
                    list.stream()
                            .map(ConfigPatch::quoted)
                            .collect(Collectors.joining(", ", "[", "]"));
            case Map<?, ?> map ->
                    map.entrySet().stream()
                            .map(entry -> quoted(entry.getKey()) + ": " + quoted(entry.getValue()))
                            .collect(Collectors.joining(", ", "{", "}"));
            default -> value.toString();
        };
    }

    private static Map<String, @Nullable Object> byName(Map<?, ?> map) {
        Map<String, @Nullable Object> named = new LinkedHashMap<>();
        map.forEach((key, value) -> named.put(Objects.toString(key), value));
        return named;
    }
}
