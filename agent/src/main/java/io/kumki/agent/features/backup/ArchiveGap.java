package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds WAL that is missing in or after a backup, for example because archiving was off for a
 * while. It compares only names.
 */
final class ArchiveGap {

    private ArchiveGap() {}

    /** The first missing segment in the first repository. It blocks, and runs on the primary. */
    static Optional<String> find(PgBackRest tool, JsonNode stanza, String label)
            throws IOException {
        JsonNode backup =
                stanza.path("backup")
                        .valueStream()
                        .filter(one -> one.path("label").asText().equals(label))
                        .findFirst()
                        .orElseThrow();
        return after(tool, stanza, backup);
    }

    /** The first missing segment after this entry of the stanza's backups. */
    static Optional<String> after(PgBackRest tool, JsonNode stanza, JsonNode backup)
            throws IOException {
        JsonNode archive = archiveOf(stanza, backup);
        String first = backup.at("/archive/stop").asText();
        String last = archive.path("max").asText();
        // a new timeline makes a backup due anyway
        if (!onOneTimeline(first, last)) {
            return Optional.empty();
        }
        long segmentBytes = segmentBytes(tool);
        return between(tool, archive, next(first, segmentBytes), last, segmentBytes);
    }

    /**
     * The first missing segment of those that make this entry of the stanza's backups consistent.
     */
    static Optional<String> within(PgBackRest tool, JsonNode stanza, JsonNode backup)
            throws IOException {
        String first = backup.at("/archive/start").asText();
        String last = backup.at("/archive/stop").asText();
        if (!onOneTimeline(first, last)) {
            return Optional.empty(); // a backup of a stopped server has its WAL inside
        }
        JsonNode archive = archiveOf(stanza, backup);
        if (archive.isMissingNode()) {
            return Optional.of(first);
        }
        long segmentBytes = segmentBytes(tool);
        return between(tool, archive, first, next(last, segmentBytes), segmentBytes);
    }

    private static JsonNode archiveOf(JsonNode stanza, JsonNode backup) {
        return stanza.path("archive")
                .valueStream()
                .filter(one -> one.path("database").equals(backup.path("database")))
                .findFirst()
                .orElseGet(MissingNode::getInstance);
    }

    private static long segmentBytes(PgBackRest tool) throws IOException {
        return ControlFile.read(
                        new PgPrograms(tool.postgres()::files), tool.postgres().files().dataDir())
                .number("Bytes per WAL segment");
    }

    /** From {@code first} up to, but without, {@code end}. */
    private static Optional<String> between(
            PgBackRest tool, JsonNode archive, String first, String end, long segmentBytes)
            throws IOException {
        Path data = tool.postgres().files().dataDir();
        Set<String> listed = Set.of();
        for (String name = first; name.compareTo(end) < 0; name = next(name, segmentBytes)) {
            if (listed.contains(name)) {
                continue;
            }
            // parallel uploads end in any order
            if (Files.exists(data.resolve("pg_wal/archive_status/" + name + ".ready"))) {
                return Optional.empty();
            }
            listed =
                    tool.archivedFiles(archive, name.substring(0, 16)).stream()
                            .filter(file -> file.contains("-"))
                            .map(file -> file.substring(0, file.indexOf('-')))
                            .collect(Collectors.toSet());
            if (!listed.contains(name)) {
                return Optional.of(name);
            }
        }
        return Optional.empty();
    }

    private static String next(String segment, long segmentBytes) {
        return WalSegment.parse(segment).next(segmentBytes).name();
    }

    private static boolean onOneTimeline(String first, String last) {
        return WalSegment.isName(first)
                && WalSegment.isName(last)
                && WalSegment.parse(first).timeline() == WalSegment.parse(last).timeline();
    }
}
