package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.restapi.BackupControl.BackupType;
import io.kumki.restapi.BackupControl.Stored;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The timelines of the stanza's present database. The highest number needn't be the cluster's,
 * because any server that is promoted with the cluster's {@code archive_command} adds one. Calls
 * block.
 *
 * <p>The cluster's {@link LineRecord} settles which line is its own. A timeline that the record
 * doesn't cover, such as that of Patroni, counts only if no other branch competes with it.
 */
public final class Branches {

    private static final Pattern DIRECTORY = Pattern.compile("[0-9A-F]{16}");

    /** The repository doesn't show which branch is the cluster's. The message names them. */
    public static final class Competing extends IOException {
        private static final long serialVersionUID = 1L;

        Competing(String message) {
            super(message);
        }
    }

    /** An archived segment. */
    private record Segment(String name, Instant archived) {

        /** The same on all timelines. */
        String position() {
            return name.substring(8);
        }
    }

    private final ArchiveFiles files;
    private final JsonNode stanza;
    private final JsonNode archive;
    private final NavigableMap<String, Instant> entries;

    private Branches(PgBackRest tool, JsonNode stanza, JsonNode archive) throws IOException {
        this.files = new ArchiveFiles(tool, archive);
        this.stanza = stanza;
        this.archive = archive;
        this.entries = files.list("");
    }

    /**
     * Reads the repository that has most of the WAL.
     *
     * @param stanza as {@code pgbackrest info} prints it, with at least one backup
     */
    public static Branches of(PgBackRest tool, JsonNode stanza) throws IOException {
        return new Branches(tool, stanza, longestArchive(stanza));
    }

    /** Makes each archive of the stanza end with its last segment up to this timeline. */
    static void cutAt(int timeline, PgBackRest tool, JsonNode stanza) throws IOException {
        for (JsonNode archive : stanza.path("archive")) {
            String max = archive.path("max").asText();
            if (archive instanceof ObjectNode fields
                    && WalSegment.isName(max)
                    && timelineOf(max) > timeline) {
                fields.put(
                        "max", new Branches(tool, stanza, archive).lastUpTo(timeline).orElse(null));
            }
        }
    }

    /**
     * The label of a full backup on a timeline after this one. With it, pgBackRest would expire
     * this timeline's WAL.
     */
    public static Optional<String> laterFullBackup(JsonNode stanza, int timeline)
            throws IOException {
        return PgBackRest.list(stanza).stream()
                .filter(backup -> backup.type() == BackupType.FULL && backup.timeline() > timeline)
                .map(Stored::label)
                .findFirst();
    }

    /** The last segment of the highest timeline. */
    public String highestSegment() {
        return archive.path("max").asText();
    }

    public int highest() {
        return timelineOf(highestSegment());
    }

    public Optional<LineRecord> recorded() throws IOException {
        return entries.containsKey(LineRecord.FILE)
                ? LineRecord.parse(files.text(LineRecord.FILE))
                : Optional.empty();
    }

    /**
     * The text of a timeline's history file. The archive lacks that of a timeline that began before
     * the backups.
     */
    public String historyText(int timeline) throws IOException {
        String name = WalSegment.historyName(timeline);
        return entries.containsKey(name) ? files.text(name) : "";
    }

    public Optional<String> lastSegment(int timeline) throws IOException {
        return last(timeline).map(Segment::name);
    }

    /** Like {@link #own}, but without a look at competing branches. */
    public int likely() throws IOException {
        return settled().orElse(highest());
    }

    /**
     * The cluster's newest timeline that has WAL.
     *
     * @throws Competing if only an operator can tell
     */
    public int own() throws IOException {
        Optional<Integer> settled = settled();
        if (settled.isPresent()) {
            return settled.get();
        }
        List<Integer> rivals = rivals();
        if (rivals.isEmpty()) {
            return highest();
        }
        List<String> branches = new ArrayList<>();
        for (int timeline : Stream.concat(rivals.stream(), Stream.of(highest())).toList()) {
            branches.add(describe(timeline));
        }
        throw new Competing(
                "the archive has competing timelines, and doesn't show which is the cluster's: "
                        + String.join("; ", branches));
    }

    /** What an operator needs to recognise a branch. */
    public String describe(int timeline) throws IOException {
        Optional<Segment> last = last(timeline);
        return "timeline "
                + timeline
                + ancestors(timeline).reversed().stream()
                        .findFirst()
                        .map(fork ->
                                " left timeline "
                                        + fork.timeline()
                                        + " at "
                                        + fork.switchLsn()
                                        + " and")
                        .orElse("")
                + last.map(segment -> " has WAL until " + segment.archived()).orElse(" has no WAL")
                + lastBackup(List.of(timeline))
                        .map(end -> ", with a backup from " + end)
                        .orElse("");
    }

    /**
     * A leader may have been lost before it archived a segment. The WAL of its line then ends on an
     * earlier timeline.
     */
    private Optional<Integer> settled() throws IOException {
        Optional<LineRecord> line =
                recorded()
                        .filter(known -> known.rival() == 0)
                        .filter(known ->
                                highest() <= known.timeline() || known.dismisses(highest()));
        if (line.isPresent()) {
            for (int timeline : lineOf(line.get().timeline()).reversed()) {
                if (last(timeline).isPresent()) {
                    return Optional.of(timeline);
                }
            }
        }
        return Optional.empty();
    }

    /** The timelines that compete with the highest one. */
    private List<Integer> rivals() throws IOException {
        List<Integer> line = lineOf(highest());
        Optional<LineRecord> known = recorded();
        List<Integer> rivals = new ArrayList<>();
        for (int other : timelines().headSet(highest(), false)) {
            boolean claims =
                    known.filter(last ->
                                    last.rival() == other
                                            || last.timeline() == other
                                                    && (last.rival() > 0 || !line.contains(other)))
                            .isPresent();
            boolean dismissed =
                    known.filter(last ->
                                    last.dismisses(other)
                                            || other < last.timeline()
                                                    && line.contains(last.timeline()))
                            .isPresent();
            if (claims || !dismissed && outlives(other, line)) {
                rivals.add(other);
            }
        }
        return rivals;
    }

    /**
     * Whether a timeline got WAL of its own after the line had passed it. A former primary often
     * archives such WAL, but only a leader takes a backup, so a later backup on the line ends the
     * doubt.
     */
    private boolean outlives(int other, List<Integer> line) throws IOException {
        List<Integer> later = line.stream().filter(timeline -> timeline > other).toList();
        Instant passed =
                Collections.max(
                        List.of(
                                entries.getOrDefault(
                                        WalSegment.historyName(later.getFirst()), Instant.MIN),
                                lastBackup(later).orElse(Instant.MIN)));
        Optional<Segment> last =
                last(other).filter(segment -> !segment.archived().isBefore(passed));
        if (last.isEmpty() || !line.contains(other)) {
            return last.isPresent();
        }
        List<String> ofLater =
                later.stream().flatMap(timeline -> directories(timeline).stream()).toList();
        return end(ofLater, UnaryOperator.identity())
                .filter(fork -> fork.position().compareTo(last.get().position()) <= 0)
                .isPresent();
    }

    private List<TimelineHistory.Entry> ancestors(int timeline) throws IOException {
        return HistoryFile.parse(historyText(timeline));
    }

    /** The oldest first, up to this timeline. */
    private List<Integer> lineOf(int timeline) throws IOException {
        return Stream.concat(
                        ancestors(timeline).stream().map(TimelineHistory.Entry::timeline),
                        Stream.of(timeline))
                .toList();
    }

    private Optional<Instant> lastBackup(List<Integer> timelines) {
        return stanza.path("backup")
                .valueStream()
                .filter(backup -> backup.path("database").equals(archive.path("database")))
                .filter(backup ->
                        WalSegment.isName(backup.at("/archive/stop").asText())
                                && timelines.contains(
                                        timelineOf(backup.at("/archive/stop").asText())))
                .map(backup -> Instant.ofEpochSecond(backup.at("/timestamp/stop").asLong()))
                .max(Comparator.naturalOrder());
    }

    private NavigableSet<Integer> timelines() {
        return entries.keySet().stream()
                .filter(DIRECTORY.asMatchPredicate())
                .map(name -> Integer.parseUnsignedInt(name.substring(0, 8), 16))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private List<String> directories(int timeline) {
        String prefix = WalSegment.historyName(timeline).substring(0, 8);
        return entries.keySet().stream()
                .filter(DIRECTORY.asMatchPredicate())
                .filter(name -> name.startsWith(prefix))
                .toList();
    }

    private Optional<String> lastUpTo(int timeline) throws IOException {
        List<String> all =
                timelines().headSet(timeline, true).stream()
                        .flatMap(earlier -> directories(earlier).stream())
                        .toList();
        return end(all.reversed(), NavigableMap::descendingMap).map(Segment::name);
    }

    private Optional<Segment> last(int timeline) throws IOException {
        return end(directories(timeline).reversed(), NavigableMap::descendingMap);
    }

    /** The first whole segment in this order of directories and files. */
    private Optional<Segment> end(
            List<String> directories, UnaryOperator<NavigableMap<String, Instant>> order)
            throws IOException {
        for (String directory : directories) {
            Optional<Segment> found =
                    order.apply(files.list(directory)).entrySet().stream()
                            .filter(file ->
                                    file.getKey().matches(WalSegment.PATTERN + "-.*")
                                            && !file.getKey().endsWith(".tmp"))
                            .map(file ->
                                    new Segment(
                                            file.getKey().substring(0, file.getKey().indexOf('-')),
                                            file.getValue()))
                            .findFirst();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static int timelineOf(String segment) {
        return WalSegment.parse(segment).timeline();
    }

    /** The present database of the repository that has the newest backup. */
    public static JsonNode database(JsonNode stanza) throws IOException {
        JsonNode repository =
                stanza.path("backup")
                        .path(stanza.path("backup").size() - 1)
                        .at("/database/repo-key");
        return stanza.path("db")
                .valueStream()
                .filter(db -> db.path("repo-key").equals(repository))
                .max(Comparator.comparingInt(db -> db.path("id").asInt()))
                .orElseThrow(() ->
                        new IOException("the stanza has no backup any more; see pgbackrest info"));
    }

    private static JsonNode longestArchive(JsonNode stanza) throws IOException {
        JsonNode system = database(stanza).path("system-id");
        List<JsonNode> same =
                stanza.path("db")
                        .valueStream()
                        .filter(db -> db.path("system-id").equals(system))
                        .toList();
        return stanza.path("archive")
                .valueStream()
                .filter(archive -> archive.path("max").isTextual())
                .filter(archive ->
                        same.stream()
                                .anyMatch(db ->
                                        db.path("id").equals(archive.at("/database/id"))
                                                && db.path("repo-key")
                                                        .equals(archive.at("/database/repo-key"))))
                .max(Comparator.comparing(archive -> archive.path("max").asText()))
                .orElseThrow(() ->
                        new IOException(
                                "the stanza has no WAL of its present database; see pgbackrest info"));
    }
}
