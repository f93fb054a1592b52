package io.kumki.agent.features.backup.recover;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.Branches;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.backup.restore.BackupChoice;
import io.kumki.agent.features.backup.restore.BaseBackup;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backup and the WAL from which a cluster is created.
 *
 * @param timeline the value of {@code recovery_target_timeline}
 * @param lastSegment the newest one of that timeline
 * @param highestSegment the newest one of the highest timeline, which may be a foreign one
 */
record RecoveryPlan(
        BaseBackup backup, int major, String timeline, String lastSegment, String highestSegment) {

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryPlan.class);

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
        JsonNode database = Branches.database(stanza);
        int major = database.path("version").asInt();
        if (new PgPrograms(tool.postgres()::files).forMajor(major).binaryMajor() != major) {
            throw new IOException(
                    "the backup needs PostgreSQL "
                            + major
                            + "; install that version, or correct postgresql.bin_dir");
        }
        Branches branches = Branches.of(tool, stanza);
        int timeline =
                from.timeline().isPresent()
                        ? (int) from.timeline().getAsLong()
                        : ownTimeline(branches);
        String last =
                branches.lastSegment(timeline)
                        .orElseThrow(() ->
                                new IOException(
                                        "the archive has no WAL of timeline "
                                                + timeline
                                                + "; correct bootstrap.from_backup.timeline. The highest one is "
                                                + branches.highest()));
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
            return new RecoveryPlan(
                    direct.get(), major, "current", last, branches.highestSegment());
        }
        TimelineHistory history =
                new TimelineHistory(true, HistoryFile.parse(branches.historyText(timeline)));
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
        return new RecoveryPlan(
                backup, major, Integer.toString(timeline), last, branches.highestSegment());
    }

    private static BackupChoice choose(
            Instant target, List<BaseBackup> usable, PgBackRest tool, JsonNode stanza)
            throws IOException {
        return BackupChoice.before(target, usable, tool, stanza, BackupFiles::missingFile);
    }

    int highestTimeline() {
        return WalSegment.parse(highestSegment).timeline();
    }

    /** Two clusters must never continue one stanza. */
    void requireUnchanged(PgBackRest tool) throws IOException {
        Branches now = Branches.of(tool, tool.info());
        String own = now.lastSegment(WalSegment.parse(lastSegment).timeline()).orElse(lastSegment);
        String arrived = own.compareTo(lastSegment) > 0 ? own : now.highestSegment();
        if (own.compareTo(lastSegment) > 0 || arrived.compareTo(highestSegment) > 0) {
            throw new IOException(
                    "a server still archives into this stanza: %s arrived during the recovery. Stop that server, or use the mode clone"
                            .formatted(arrived));
        }
    }

    private static int ownTimeline(Branches branches) throws IOException {
        int own;
        try {
            own = branches.own();
        } catch (Branches.Competing e) {
            throw new IOException(
                    e.getMessage()
                            + ". Choose one with bootstrap.from_backup.timeline (--timeline for deploy, FROM_BACKUP_TIMELINE in the image, fromBackup.timeline in the chart)",
                    e);
        }
        if (own < branches.highest()) {
            LOG.atWarn()
                    .addKeyValue("timeline", own)
                    .addKeyValue("ignored", branches.describe(branches.highest()))
                    .log(
                            "following the timeline that the cluster has recorded, although the archive has a higher one");
        }
        return own;
    }
}
