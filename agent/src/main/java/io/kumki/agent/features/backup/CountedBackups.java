package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The backups of the first repository, and which of them count towards the retention. An upgrade
 * and its undo each force a full backup. Neither these nor the backups of an abandoned version may
 * push earlier ones out. Nor may full backups that follow each other faster than the schedule, as
 * requested ones do. Pure.
 *
 * @param entries the oldest first
 * @param fullDays between two scheduled full backups
 */
record CountedBackups(List<Entry> entries, long fullDays) {
    /** A retention for one type also counts the types before it. */
    private static final List<String> TYPES = List.of("full", "diff", "incr");

    /** Keeps a script that requests full backups from filling the repository. */
    private static final int MOST_SPARED = 5;

    /**
     * @param day of its start. Days begin at {@code backup.hour}, as in {@link Schedule}
     */
    record Entry(String type, long day, boolean counts) {}

    /** Reads the stanza's part of {@code pgbackrest info}. */
    static CountedBackups of(JsonNode stanza, long hour, long fullDays) {
        int repository = stanza.at("/repo/0/key").asInt();
        // each stanza-upgrade adds a number, also if it returns to an earlier system
        NavigableMap<Integer, String> systems = new TreeMap<>();
        for (JsonNode db : stanza.path("db")) {
            if (db.path("repo-key").asInt() == repository) {
                systems.put(db.path("id").asInt(), db.path("system-id").asText());
            }
        }
        List<Entry> entries = new ArrayList<>();
        int previous = 0;
        for (JsonNode backup : stanza.path("backup")) {
            if (backup.at("/database/repo-key").asInt() == repository) {
                int number = backup.at("/database/id").asInt();
                boolean forced = previous != 0 && number != previous;
                long day =
                        Duration.ofSeconds(backup.at("/timestamp/start").asLong())
                                .minusHours(hour)
                                .toDays();
                entries.add(
                        new Entry(
                                backup.path("type").asText(),
                                day,
                                !forced && !wasUndone(systems, number)));
                previous = number;
            }
        }
        return new CountedBackups(List.copyOf(entries), fullDays);
    }

    /** Whether this system came and went between two periods of another one. */
    private static boolean wasUndone(NavigableMap<Integer, String> systems, int number) {
        return !Collections.disjoint(
                        systems.headMap(number, false).values(),
                        systems.tailMap(number, false).values())
                && Collections.frequency(systems.values(), systems.get(number)) == 1;
    }

    /** How many backups pgBackRest must keep, so that {@code wanted} of them count. */
    long toKeep(long wanted, String type) {
        long counted = 0;
        long extra = 0;
        long spared = 0;
        long dayToCount = Long.MAX_VALUE;
        for (Entry entry : entries.reversed()) {
            if (counted < wanted && TYPES.indexOf(entry.type) <= TYPES.indexOf(type)) {
                if (!entry.counts) {
                    extra++;
                } else if (type.equals("full") && entry.day > dayToCount && spared < MOST_SPARED) {
                    spared++;
                } else {
                    counted++;
                    dayToCount = entry.day - fullDays;
                }
            }
        }
        return wanted + extra + spared;
    }
}
