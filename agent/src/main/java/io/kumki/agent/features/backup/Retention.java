package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.config.schema.BackupKey;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The retention options of the first repository.
 *
 * @param values those that are set, by the part of the name after {@code repo1-retention-}
 */
record Retention(SortedMap<String, String> values) {

    static final List<String> NAMES =
            List.of("full", "full-type", "diff", "archive", "archive-type", "history");

    /** pgBackRest refuses a higher number. */
    private static final long HIGHEST = 9_999_999;

    private static final int KEEP_FULL = BackupKey.KEEP_FULL.defaultInteger();
    private static final int KEEP_DIFFERENTIAL = BackupKey.KEEP_DIFFERENTIAL.defaultInteger();

    Retention {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /**
     * Combines the options of the commands {@code backup} and {@code expire}, which both delete
     * backups. If both have a number, the larger one applies.
     *
     * @throws IOException if the numbers count different things
     */
    Retention and(Retention other) throws IOException {
        SortedMap<String, String> both = new TreeMap<>(values);
        other.values.forEach((name, value) ->
                both.merge(
                        name,
                        value,
                        name.endsWith("-type") ? (first, _) -> first : Retention::larger));
        for (String name : List.of("full", "archive")) {
            boolean here = values.containsKey(name);
            boolean there = other.values.containsKey(name);
            if (here && there && !type(name).equals(other.type(name))) {
                throw new IOException(
                        "no backup expires, because pgBackRest's repo1-retention-%s-type differs between the commands backup and expire (%s and %s). Set it in one section only"
                                .formatted(name, type(name), other.type(name)));
            }
            if (here || there) {
                both.put(name + "-type", (here ? this : other).type(name));
            }
        }
        return new Retention(both);
    }

    private String type(String name) {
        return values.getOrDefault(name + "-type", name.equals("full") ? "count" : "full");
    }

    private static String larger(String one, String other) {
        return Long.parseLong(one) < Long.parseLong(other) ? other : one;
    }

    /** Whether an option says which backups or which WAL to keep. */
    boolean isSet() {
        return values.keySet().stream().anyMatch(name -> !name.equals("history"));
    }

    /** Applies {@code keep_full} and {@code keep_differential}, and optionally their defaults. */
    Retention with(BackupSettings settings, boolean defaults) {
        SortedMap<String, String> all = new TreeMap<>(values);
        if (defaults || settings.full().keep().isPresent()) {
            all.put("full-type", "count");
            all.put("full", Long.toString(settings.full().keep().orElse(KEEP_FULL)));
        }
        if (defaults || settings.differential().keep().isPresent()) {
            all.put(
                    "diff",
                    Long.toString(settings.differential().keep().orElse(KEEP_DIFFERENTIAL)));
        }
        return new Retention(all);
    }

    /** Raises each number by the backups that don't count. A number of days stays. */
    Retention raisedFor(CountedBackups backups) {
        SortedMap<String, String> all = new TreeMap<>(values);
        for (String name : List.of("full", "diff", "archive")) {
            String value = values.get(name);
            if (value != null && !type(name).equals("time")) {
                long raised =
                        backups.toKeep(
                                Long.parseLong(value), name.equals("archive") ? type(name) : name);
                all.put(name, Long.toString(Math.min(raised, HIGHEST)));
            }
        }
        return new Retention(all);
    }

    List<String> options() {
        return values.entrySet().stream()
                .map(entry -> "--repo1-retention-" + entry.getKey() + "=" + entry.getValue())
                .toList();
    }
}
