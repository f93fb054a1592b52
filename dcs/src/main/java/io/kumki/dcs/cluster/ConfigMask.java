package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Hides the values that may hold a secret: commands, access rules, custom parameters and unknown
 * keys. Their keys stay, because a script that writes the configuration back would delete them.
 */
public final class ConfigMask {

    /** Stands for a value, or as an item of a list for all its items. */
    public static final String HIDDEN = "***";

    private static final Pattern HIDDEN_PARAMETER =
            Pattern.compile("(?i)[.]|secret|token|(_command|_conninfo|password)$");

    private static final List<String> OPEN_IN_STANDBY_CLUSTER =
            List.of(
                    "host",
                    "port",
                    "primary_slot_name",
                    "create_replica_methods",
                    "recovery_min_apply_delay",
                    "overwrite_from",
                    "application_name");

    private ConfigMask() {}

    /** A server parameter's value as every client may see it. */
    public static String parameter(String name, String value) {
        return hides(name) ? HIDDEN : value;
    }

    /** Pending changes of server parameters as every client may see them. */
    public static SortedMap<String, ParameterChange> changes(
            SortedMap<String, ParameterChange> changes) {
        SortedMap<String, ParameterChange> shown = new TreeMap<>(changes);
        shown.replaceAll(
                (name, change) -> hides(name) ? new ParameterChange(HIDDEN, HIDDEN) : change);
        return shown;
    }

    /** The dynamic configuration as every client may see it. */
    public static Map<String, @Nullable Object> masked(Map<?, ?> config) {
        return mapped(config, ConfigMask::topLevel);
    }

    /**
     * Puts the stored values in the places of {@link #HIDDEN}.
     *
     * @param given a whole configuration, or a patch
     * @throws IllegalArgumentException if nothing is stored for such a place; the message names it
     */
    public static Map<String, @Nullable Object> restored(Map<?, ?> given, Map<?, ?> stored) {
        return restoredEntries("", given, stored);
    }

    private static boolean hides(String parameter) {
        return HIDDEN_PARAMETER.matcher(parameter).find();
    }

    private static Object topLevel(String key, Object value) {
        if (key.equals(ClusterSetting.POSTGRESQL.key())) {
            return section(value, ConfigMask::inPostgresql);
        }
        if (key.equals(StandbySection.KEY)) {
            return section(
                    value,
                    (name, inner) ->
                            OPEN_IN_STANDBY_CLUSTER.contains(name) ? inner : hidden(inner));
        }
        return DynamicKeys.TOP_LEVEL.contains(key) ? value : hidden(value);
    }

    private static Object inPostgresql(String key, Object value) {
        if (!DynamicKeys.POSTGRESQL.contains(key)) {
            return hidden(value);
        }
        if (key.startsWith("parameters") || key.equals("recovery_conf")) {
            return section(value, (name, inner) -> hides(name) ? hidden(inner) : inner);
        }
        boolean open =
                value instanceof Number
                        || LenientValues.bool(value).isPresent()
                        || key.startsWith("create_replica_method");
        return open ? value : hidden(value);
    }

    private static Object section(Object value, BiFunction<String, Object, Object> entry) {
        return value instanceof Map<?, ?> entries ? mapped(entries, entry) : hidden(value);
    }

    private static Object hidden(Object value) {
        return switch (value) {
            case Map<?, ?> entries -> mapped(entries, (_, inner) -> hidden(inner));
            case List<?> items -> items.isEmpty() ? value : List.of(HIDDEN);
            default -> HIDDEN;
        };
    }

    /** Keeps the order and the nulls. */
    private static Map<String, @Nullable Object> mapped(
            Map<?, ?> entries, BiFunction<String, Object, Object> entry) {
        Map<String, @Nullable Object> result = new LinkedHashMap<>();
        entries.forEach((key, value) -> {
            String name = String.valueOf(key);
            result.put(name, value == null ? null : entry.apply(name, value));
        });
        return result;
    }

    private static Map<String, @Nullable Object> restoredEntries(
            String prefix, Map<?, ?> given, Map<?, ?> stored) {
        return mapped(given, (key, value) -> restoredValue(prefix + key, value, stored.get(key)));
    }

    private static Object restoredValue(String path, Object given, @Nullable Object stored) {
        if (given instanceof Map<?, ?> entries) {
            Map<?, ?> before = stored instanceof Map<?, ?> old ? old : Map.of();
            return restoredEntries(path + ".", entries, before);
        }
        if (given instanceof List<?> items && items.contains(HIDDEN)) {
            if (!(stored instanceof List<?> storedItems)) {
                throw nothingStored(path);
            }
            List<@Nullable Object> whole = new ArrayList<>();
            for (Object item : items) {
                if (HIDDEN.equals(item)) {
                    whole.addAll(storedItems);
                } else {
                    whole.add(item);
                }
            }
            return whole;
        }
        if (!HIDDEN.equals(given)) {
            return given;
        }
        if (stored == null) {
            throw nothingStored(path);
        }
        return stored;
    }

    private static IllegalArgumentException nothingStored(String path) {
        return new IllegalArgumentException(
                path
                        + ": *** stands for the stored value, but this cluster has none. Send the real value, which kumkictl show-config prints");
    }
}
