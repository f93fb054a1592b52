package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Finds WAL that is missing in or after a backup, for example because archiving was off for a
 * while. It compares only names.
 */
final class ArchiveGap {

    /** PostgreSQL's reason for the end of a timeline that a promotion has left. */
    private static final String PROMOTED = "no recovery target specified";

    private ArchiveGap() {}

    /**
     * Whether the backup is on this timeline, or only changes of the leader lie between them. After
     * a restore, the archive also has WAL that the cluster has left, so a new backup is due.
     */
    static boolean precedesFailoversOnly(
            PgBackRest tool, JsonNode stanza, String label, int timeline) throws IOException {
        String stop = entry(stanza, label).at("/archive/stop").asText();
        if (!WalSegment.isName(stop)) {
            return false;
        }
        WalSegment last = WalSegment.parse(stop);
        List<Entry> history = history(tool, timeline);
        return last.timeline() == timeline
                || isAlong(history, timeline, last, segmentBytes(tool))
                        && history.stream()
                                .filter(ended -> ended.timeline() >= last.timeline())
                                .allMatch(ended -> ended.reason().equals(PROMOTED));
    }

    /**
     * The first missing segment between the backup and this timeline's newest archived one, in the
     * first repository. It blocks, and runs on the primary.
     */
    static Optional<String> find(PgBackRest tool, JsonNode stanza, String label, int timeline)
            throws IOException {
        return upTo(tool, stanza, entry(stanza, label), timeline);
    }

    /** The first missing segment after this entry of the stanza's backups. */
    static Optional<String> after(PgBackRest tool, JsonNode stanza, JsonNode backup)
            throws IOException {
        String last = archiveOf(stanza, backup).path("max").asText();
        return WalSegment.isName(last)
                ? upTo(tool, stanza, backup, WalSegment.parse(last).timeline())
                : Optional.empty();
    }

    private static Optional<String> upTo(
            PgBackRest tool, JsonNode stanza, JsonNode backup, int timeline) throws IOException {
        JsonNode archive = archiveOf(stanza, backup);
        String first = backup.at("/archive/stop").asText();
        String last = archive.path("max").asText();
        if (!WalSegment.isName(first) || !WalSegment.isName(last)) {
            return Optional.empty();
        }
        long bytes = segmentBytes(tool);
        List<Entry> history = history(tool, timeline);
        if (!isAlong(history, timeline, WalSegment.parse(first), bytes)) {
            return Optional.empty(); // a backup is due anyway
        }
        // until this timeline has a segment there, the archive must reach its beginning
        long end =
                WalSegment.parse(last).timeline() == timeline || history.isEmpty()
                        ? WalSegment.parse(last).start(bytes)
                        : history.getLast().switchLsn().bytes() / bytes * bytes;
        return firstMissing(
                tool,
                archive,
                LongStream.iterate(
                                WalSegment.parse(first).start(bytes) + bytes,
                                at -> at < end,
                                at -> at + bytes)
                        .mapToObj(at ->
                                WalSegment.along(history, timeline, new Lsn(at), bytes).name()));
    }

    private static boolean isAlong(
            List<Entry> history, int timeline, WalSegment segment, long bytes) {
        return segment.equals(
                WalSegment.along(history, timeline, new Lsn(segment.start(bytes)), bytes));
    }

    private static List<Entry> history(PgBackRest tool, int timeline) {
        return HistoryFile.entries(tool.postgres().files().dataDir(), timeline).orElse(List.of());
    }

    private static JsonNode entry(JsonNode stanza, String label) {
        return stanza.path("backup")
                .valueStream()
                .filter(one -> one.path("label").asText().equals(label))
                .findFirst()
                .orElseThrow();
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
        return firstMissing(
                tool,
                archive,
                Stream.iterate(
                        first,
                        name -> name.compareTo(last) <= 0,
                        name -> next(name, segmentBytes)));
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

    private static Optional<String> firstMissing(
            PgBackRest tool, JsonNode archive, Stream<String> names) throws IOException {
        Path data = tool.postgres().files().dataDir();
        Set<String> listed = Set.of();
        for (Iterator<String> each = names.iterator(); each.hasNext(); ) {
            String name = each.next();
            if (listed.contains(name)) {
                continue;
            }
            // parallel uploads end in any order
            if (Files.exists(data.resolve("pg_wal/archive_status/" + name + ".ready"))) {
                return Optional.empty();
            }
            listed =
                    new ArchiveFiles(tool, archive)
                            .list(name.substring(0, 16)).keySet().stream()
                                    .filter(file -> file.contains("-") && !file.endsWith(".tmp"))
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
