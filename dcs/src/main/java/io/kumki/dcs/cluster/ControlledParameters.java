package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Server parameters that must be the same on all members. Only the dynamic configuration may set
 * them, within limits. Names are in lower case.
 */
public final class ControlledParameters {

    /**
     * @param fallback replaces an invalid value
     * @param allowed the valid values, in words
     * @param read gives the value as PostgreSQL takes it, or nothing if it is invalid
     */
    public record Rule(String fallback, String allowed, Function<Object, Optional<String>> read) {}

    /** The parameter whose default depends on the major version. */
    public static final String LOCKS = "max_locks_per_transaction";

    /** From this major version on, the same number of locks needs twice the value. */
    public static final int LOCKS_DOUBLED_SINCE = 19;

    private static final int LOCKS_BY_DEFAULT = 64;

    private static final SortedMap<String, Rule> RULES = rules();

    /** Each member derives them from other keys. */
    private static final Set<String> DERIVED = Set.of("listen_addresses", "port", "cluster_name");

    /** The major version decides which of them exist, and with which default. */
    private static final Set<String> WITHOUT_DEFAULT =
            Set.of("wal_keep_size", "wal_keep_segments", LOCKS);

    private ControlledParameters() {}

    /** Whether a local value of this parameter is ignored. */
    public static boolean controlled(String name) {
        return RULES.containsKey(name) || derived(name);
    }

    public static boolean derived(String name) {
        return DERIVED.contains(name);
    }

    public static Optional<Rule> rule(String name) {
        return Optional.ofNullable(RULES.get(name));
    }

    /** A new map with the defaults that all major versions share. */
    public static SortedMap<String, String> defaults() {
        SortedMap<String, String> defaults = new TreeMap<>();
        RULES.forEach((name, rule) -> defaults.put(name, rule.fallback()));
        defaults.keySet().removeAll(WITHOUT_DEFAULT);
        return defaults;
    }

    /** A new map with the values that apply if the dynamic configuration has none. */
    public static SortedMap<String, String> defaults(int major) {
        SortedMap<String, String> defaults = defaults();
        defaults.put(
                LOCKS, Integer.toString(LOCKS_BY_DEFAULT * (major >= LOCKS_DOUBLED_SINCE ? 2 : 1)));
        return defaults;
    }

    /** For a message: the value that members take in place of an invalid one. */
    public static String replacement(String name, Rule rule) {
        return name.equals(LOCKS)
                ? "%d, or %d from PostgreSQL %d on"
                        .formatted(LOCKS_BY_DEFAULT, 2 * LOCKS_BY_DEFAULT, LOCKS_DOUBLED_SINCE)
                : rule.fallback();
    }

    /** One line for each value that members replace or ignore, sorted by name. */
    static List<String> findings(Map<?, ?> parameters) {
        List<String> findings = new ArrayList<>();
        parameters.forEach((name, value) -> {
            if (value != null) {
                finding(String.valueOf(name).toLowerCase(Locale.ROOT), value)
                        .ifPresent(text ->
                                findings.add(
                                        "postgresql.parameters.%s: %s %s"
                                                .formatted(name, value, text)));
            }
        });
        findings.sort(null);
        return findings;
    }

    private static Optional<String> finding(String name, Object value) {
        if (derived(name)) {
            return Optional.of("(not allowed here): members ignore it and use their own");
        }
        // hot_standby is the old name of the WAL level replica
        return rule(name)
                .filter(rule -> rule.read().apply(value).isEmpty())
                .map(rule ->
                        "(allowed: %s): members take %s"
                                .formatted(
                                        rule.allowed(),
                                        replacement(name, rule).replace("hot_standby", "replica")));
    }

    private static SortedMap<String, Rule> rules() {
        SortedMap<String, Rule> rules = new TreeMap<>();
        rules.put("max_connections", integer(100, 25));
        rules.put("max_wal_senders", integer(10, 3));
        rules.put("max_replication_slots", integer(10, 4));
        rules.put("max_worker_processes", integer(8, 2));
        rules.put("max_prepared_transactions", integer(0, 0));
        rules.put(LOCKS, integer(LOCKS_BY_DEFAULT, 32));
        rules.put("wal_keep_segments", integer(8, 1));
        rules.put(
                "wal_level",
                new Rule("hot_standby", "replica or logical", ControlledParameters::walLevel));
        rules.put("wal_log_hints", new Rule("on", "on or off", ControlledParameters::onOrOff));
        rules.put(
                "track_commit_timestamp",
                new Rule("off", "on or off", ControlledParameters::onOrOff));
        rules.put(
                "hot_standby",
                new Rule("on", "only on", value -> onOrOff(value).filter("on"::equals)));
        rules.put(
                "wal_keep_size",
                new Rule("128MB", "a size, at least 16MB", ControlledParameters::walKeepSize));
        return rules;
    }

    private static Rule integer(int standard, int least) {
        return new Rule(
                Integer.toString(standard),
                "a whole number, at least " + least,
                value -> atLeast(value, least));
    }

    private static Optional<String> atLeast(Object value, int least) {
        OptionalLong number = LenientValues.integer(value);
        return number.isPresent()
                        && number.getAsLong() >= least
                        && number.getAsLong() <= Integer.MAX_VALUE
                ? Optional.of(Long.toString(number.getAsLong()))
                : Optional.empty();
    }

    private static Optional<String> onOrOff(Object value) {
        return LenientValues.bool(value).map(flag -> flag ? "on" : "off");
    }

    private static Optional<String> walLevel(Object value) {
        return Optional.of(String.valueOf(value).toLowerCase(Locale.ROOT))
                .filter(List.of("hot_standby", "replica", "logical")::contains);
    }

    /** A number without unit is megabytes. */
    private static Optional<String> walKeepSize(Object value) {
        OptionalLong bare = LenientValues.integer(value);
        long bytes =
                bare.isPresent()
                        ? Math.clamp(bare.getAsLong(), 0, 1L << 40) << 20
                        : LenientValues.bytes(value).orElse(0);
        return bytes >= 16L << 20 ? Optional.of((bytes >> 20) + "MB") : Optional.empty();
    }
}
