package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The backups of the first repository, and which of them count towards the retention. An upgrade
 * and its undo each force a full backup. Neither these nor the backups of an abandoned version may
 * push earlier ones out. Pure.
 *
 * @param entries the oldest first
 */
record CountedBackups(List<Entry> entries) {
    /** A retention for one type also counts the types before it. */
    private static final List<String> TYPES = List.of("full", "diff", "incr");

    record Entry(String type, boolean counts) {}

    /** Reads the stanza's part of {@code pgbackrest info}. */
    static CountedBackups of(JsonNode stanza) {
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
                entries.add(
                        new Entry(
                                backup.path("type").asText(),
                                !forced && !wasUndone(systems, number)));
                previous = number;
            }
        }
        return new CountedBackups(List.copyOf(entries));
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
        for (Entry entry : entries.reversed()) {
            if (counted < wanted && TYPES.indexOf(entry.type) <= TYPES.indexOf(type)) {
                if (entry.counts) {
                    counted++;
                } else {
                    extra++;
                }
            }
        }
        return wanted + extra;
    }
}
