package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the section {@code standby_cluster}. A site without it accepts writes, so a section with a
 * typo is an error and never means "no standby cluster".
 */
public final class StandbySection {

    public static final String KEY = "standby_cluster";

    /**
     * The HTTP status (Precondition Required) for a change that would lose data that only this
     * cluster has. To accept the loss, {@code overwrite_from} must name the remote server.
     */
    public static final int ASKS_FIRST = 428;

    private static final List<String> KEYS =
            List.of(
                    "host",
                    "port",
                    "primary_slot_name",
                    "application_name",
                    "create_replica_methods",
                    "restore_command",
                    "archive_cleanup_command",
                    "recovery_min_apply_delay",
                    "overwrite_from");

    /** Keys that no other section of a dynamic configuration has. */
    private static final List<String> DISTINCTIVE_KEYS =
            List.of("host", "port", "primary_slot_name", "restore_command");

    private static final Pattern SIMILAR = Pattern.compile("(?i)stan|clu");

    private StandbySection() {}

    /** The remote; empty if the section is absent, or names nothing that could be followed. */
    static Optional<StandbyCluster> read(@Nullable Object value) {
        if (!(value instanceof Map<?, ?> map)) {
            return Optional.empty();
        }
        Optional<String> host = text(map, "host");
        Optional<Integer> port =
                LenientValues.integer(map.get("port")).stream()
                        .filter(number -> number > 0 && number < 65_536)
                        .mapToObj(number -> (int) number)
                        .findFirst();
        Optional<String> restoreCommand = text(map, "restore_command");
        if (host.isEmpty() && port.isEmpty() && restoreCommand.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new StandbyCluster(
                        host,
                        port,
                        restoreCommand,
                        text(map, "primary_slot_name"),
                        text(map, "archive_cleanup_command"),
                        text(map, "recovery_min_apply_delay"),
                        map.get("create_replica_methods") instanceof List<?> methods
                                ? methods.stream().map(String::valueOf).toList()
                                : List.of(),
                        text(map, "overwrite_from"),
                        text(map, "application_name")));
    }

    /**
     * Why members refuse the section.
     *
     * @param key the key with the mistake
     * @param value its value
     * @param allowed what is allowed instead
     */
    public record Mistake(String key, Object value, String allowed) {

        /** The message for the operator. */
        public String text() {
            return "%s: %s (allowed: %s)".formatted(key, value, allowed);
        }
    }

    /**
     * @param config a whole dynamic configuration as nested maps
     * @return the mistake that keeps the previous section in force; empty if the section is valid
     *     or absent
     */
    public static Optional<Mistake> mistake(Map<String, ? extends @Nullable Object> config) {
        Object value = config.get(KEY);
        return value == null || absent(value)
                ? misspelt(config)
                : fault(value).map(allowed -> new Mistake(KEY, value, allowed));
    }

    /** The section under another name, or its keys one level too high. */
    private static Optional<Mistake> misspelt(Map<String, ? extends @Nullable Object> config) {
        for (Map.Entry<String, ? extends @Nullable Object> entry : config.entrySet()) {
            Object value = entry.getValue();
            if (value == null || entry.getKey().equals(KEY)) {
                continue;
            }
            if (DISTINCTIVE_KEYS.contains(entry.getKey())) {
                return Optional.of(new Mistake(entry.getKey(), value, "only below " + KEY));
            }
            if (value instanceof Map<?, ?> map
                    && SIMILAR.matcher(entry.getKey()).find()
                    && DISTINCTIVE_KEYS.stream().anyMatch(map::containsKey)) {
                return Optional.of(new Mistake(entry.getKey(), value, "only as " + KEY));
            }
        }
        return Optional.empty();
    }

    private static Optional<String> fault(Object value) {
        if (!(value instanceof Map<?, ?> map)) {
            return Optional.of("a mapping");
        }
        Optional<StandbyCluster> remote = read(map);
        if (remote.isEmpty()) {
            return Optional.of("with a host, a port from 1 to 65535 or a restore_command");
        }
        if (map.get("port") != null && remote.get().port().isEmpty()) {
            return Optional.of("with a port from 1 to 65535");
        }
        // a port alone means this machine, which isn't intended beside a typo like "hosts"
        boolean unknown = map.keySet().stream().anyMatch(key -> !KEYS.contains(key));
        return unknown && remote.get().host().isEmpty()
                ? Optional.of("with these keys only: " + String.join(", ", KEYS))
                : Optional.empty();
    }

    /** Whether the configuration has a section that isn't empty, with mistakes or without. */
    public static boolean isSet(Map<String, ? extends @Nullable Object> config) {
        return !absent(config.get(KEY));
    }

    /** Whether a JSON or YAML value is empty. A mapping of empty strings isn't. */
    private static boolean absent(@Nullable Object value) {
        return switch (value) {
            case Map<?, ?> map -> map.isEmpty();
            case Collection<?> list -> list.isEmpty();
            case null, default -> !LenientValues.truth(value);
        };
    }

    private static Optional<String> text(Map<?, ?> map, String name) {
        return Optional.ofNullable(map.get(name))
                .map(Object::toString)
                .filter(text -> !text.isBlank());
    }
}
