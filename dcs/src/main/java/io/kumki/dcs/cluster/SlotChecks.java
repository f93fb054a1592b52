package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the permanent slots of a dynamic configuration that members ignore. */
final class SlotChecks {

    /** Older names first; members take the first that isn't empty. */
    private static final List<String> KEYS =
            List.of("permanent_replication_slots", "permanent_slots", "slots");

    private static final Pattern NAME = Pattern.compile("[a-z0-9_]{1,63}");

    private static final long DEFAULT_PLACES = 10;

    private SlotChecks() {}

    /**
     * @return one line per finding, as in {@link SettingsCheck#findings}
     */
    static List<String> findings(Map<String, ? extends @Nullable Object> config) {
        List<String> findings = new ArrayList<>();
        for (String key : KEYS) {
            if (config.get(key) instanceof Map<?, ?> slots && !slots.isEmpty()) {
                slots.forEach((name, slot) ->
                        mistake(String.valueOf(name), slot)
                                .ifPresent(allowed ->
                                        findings.add(
                                                "%s.%s: %s (allowed: %s): members leave it out"
                                                        .formatted(key, name, slot, allowed))));
                tooMany(key, slots.size(), config).ifPresent(findings::add);
                break;
            }
        }
        return findings;
    }

    private static Optional<String> mistake(String name, @Nullable Object slot) {
        if (!NAME.matcher(name).matches()) {
            return Optional.of("a name of 1 to 63 of the characters a-z, 0-9 and _");
        }
        if (!LenientValues.truth(slot)) {
            return Optional.empty(); // a physical one
        }
        if (!(slot instanceof Map<?, ?> fields)) {
            return Optional.of("a mapping, such as {type: physical}");
        }
        Object type = fields.get("type");
        boolean complete = fields.get("database") != null && fields.get("plugin") != null;
        if (type != null && !type.equals("physical") && !type.equals("logical")) {
            return Optional.of("type physical or logical");
        }
        if ("logical".equals(type) && !complete) {
            return Optional.of("a logical slot with database and plugin");
        }
        Object kind = fields.get("cluster_type");
        return kind == null || kind.equals("primary") || kind.equals("standby")
                ? Optional.empty()
                : Optional.of("cluster_type primary or standby");
    }

    private static Optional<String> tooMany(
            String key, int count, Map<String, ? extends @Nullable Object> config) {
        Object postgresql = config.get("postgresql");
        Object parameters =
                postgresql instanceof Map<?, ?> section ? section.get("parameters") : null;
        long places =
                LenientValues.integer(
                                parameters instanceof Map<?, ?> map
                                        ? map.get("max_replication_slots")
                                        : null)
                        .orElse(DEFAULT_PLACES);
        return count > places
                ? Optional.of(
                        "%s: %d slots (allowed: max_replication_slots, which is %d and counts members' slots, too): members can't create all"
                                .formatted(key, count, places))
                : Optional.empty();
    }
}
