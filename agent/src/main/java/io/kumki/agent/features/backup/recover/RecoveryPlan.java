package io.kumki.agent.features.backup.recover;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.backup.restore.BackupChoice;
import io.kumki.agent.features.backup.restore.BaseBackup;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The backup and the WAL from which a cluster is created.
 *
 * @param timeline the value of {@code recovery_target_timeline}
 * @param lastSegment the newest one of this database in any repository
 */
record RecoveryPlan(BaseBackup backup, int major, String timeline, String lastSegment) {

    /**
     * Reads the repository. Only the stanza's present database counts, not those before a major
     * upgrade.
     */
    static RecoveryPlan of(FromBackup from, PgBackRest tool) throws IOException {
        JsonNode stanza = tool.stanza();
        if (stanza.path("backup").isEmpty()) {
            throw new IOException(
                    "found no backup in the stanza %s (%s); check its name, the repository and the passphrase. For an empty database, remove the setting"
                            .formatted(from.source().stanza(), PgBackRest.cause(stanza)));
        }
        JsonNode database = database(stanza);
        int major = database.path("version").asInt();
        if (new PgPrograms(tool.postgres()::files).forMajor(major).binaryMajor() != major) {
            throw new IOException(
                    "the backup needs PostgreSQL "
                            + major
                            + "; install that version, or correct postgresql.bin_dir");
        }
        JsonNode archive = longestArchive(stanza);
        String last = archive.path("max").asText();
        int timeline = (int) from.timeline().orElse(timelineOf(last));
        String system = database.path("system-id").asText();
        Instant target = from.target().orElse(Instant.MAX);

        // a backup on that timeline needs no history file, which the archive may lack
        Optional<BaseBackup> direct =
                choose(
                                target,
                                BaseBackup.usable(stanza, system, timeline, TimelineHistory.EMPTY),
                                tool,
                                stanza)
                        .backup();
        if (direct.isPresent()) {
            return new RecoveryPlan(direct.get(), major, "current", last);
        }
        TimelineHistory history =
                timeline == 1
                        ? TimelineHistory.EMPTY
                        : new TimelineHistory(
                                true, HistoryFile.parse(tool.history(archive, timeline)));
        List<BaseBackup> usable = BaseBackup.usable(stanza, system, timeline, history);
        BaseBackup backup =
                choose(target, usable, tool, stanza)
                        .whole()
                        .orElseThrow(() ->
                                new IOException(
                                        usable.isEmpty()
                                                ? "no backup of PostgreSQL "
                                                        + major
                                                        + " leads to timeline "
                                                        + timeline
                                                        + "; see pgbackrest info"
                                                : "no backup ended before "
                                                        + target
                                                        + "; choose a time from "
                                                        + usable.getFirst().usableFrom()
                                                        + " on"));
        return new RecoveryPlan(backup, major, Integer.toString(timeline), last);
    }

    private static BackupChoice choose(
            Instant target, List<BaseBackup> usable, PgBackRest tool, JsonNode stanza)
            throws IOException {
        return BackupChoice.before(target, usable, tool, stanza, BackupFiles::missingFile);
    }

    int newestTimeline() {
        return timelineOf(lastSegment);
    }

    /** Two clusters must never continue one stanza. */
    void requireUnchanged(PgBackRest tool) throws IOException {
        String now = longestArchive(tool.info()).path("max").asText();
        if (now.compareTo(lastSegment) > 0) {
            throw new IOException(
                    "a server still archives into this stanza: %s arrived during the recovery. Stop that server, or use the mode clone"
                            .formatted(now));
        }
    }

    private static int timelineOf(String segment) {
        return WalSegment.parse(segment).timeline();
    }

    /** The present one of the repository that has the newest backup. */
    private static JsonNode database(JsonNode stanza) throws IOException {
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

    static JsonNode longestArchive(JsonNode stanza) throws IOException {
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
