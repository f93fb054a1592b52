package io.kumki.agent.features.backup.recover;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.ArchiveFeed;
import io.kumki.agent.features.backup.restore.ReplayTarget;
import io.kumki.agent.features.backup.restore.RestoredCatalog;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.citus.ClientBlock;
import io.kumki.agent.features.citus.RecoveryNote;
import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.agent.features.citus.RestoredMetadata;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the archive into a restored backup on an isolated server, and checks how far it came.
 * Calls block.
 *
 * @param othersRun whether another group of this Citus cluster has a leader
 */
record FirstReplay(
        FromBackup from,
        RecoveryPlan plan,
        PostgresConfig postgres,
        Optional<CitusSettings> citus,
        boolean othersRun) {

    private static final Logger LOG = LoggerFactory.getLogger(FirstReplay.class);

    private static final String NEEDS_POINT =
            "Citus groups are consistent only at a restore point; set the same bootstrap.from_backup.restore_point in all groups. ";
    private static final int POINTS_SHOWN = 5;

    /** The coordinator may go on without a restore point, because only its data lists them. */
    static void requirePossible(FromBackup from, Optional<CitusSettings> citus, boolean othersRun)
            throws IOException {
        if (lacksPoint(from, othersRun)
                && citus.filter(group -> group.group() != CitusNode.COORDINATOR).isPresent()) {
            throw new IOException(
                    NEEDS_POINT
                            + "Start the coordinator without one, and its log lists them. If only this group is lost, start the other groups first, and set no time");
        }
    }

    /** A group that returns to groups that still run loses least at the end of its archive. */
    private static boolean lacksPoint(FromBackup from, boolean othersRun) {
        return from.restorePoint().isEmpty()
                && (!othersRun || from.isClone() || from.time().isPresent());
    }

    /** Leaves the data stopped on a new timeline, and returns a text for the operator. */
    String run(Path data, ServerHome home, Cancellation cancellation)
            throws IOException, SQLException, InterruptedException {
        LOG.atInfo()
                .addKeyValue(
                        "target", from.target().map(Instant::toString).orElse(plan.lastSegment()))
                .addKeyValue("log", home.log())
                .log("replaying the archived WAL");
        ServerSetup installation = new ServerSetup(postgres, plan.major());
        IsolatedServer server =
                new IsolatedServer(
                        installation,
                        data,
                        home,
                        data,
                        Map.of(MarkedProcesses.OF_COPY.variable(), data.toString()));
        ArchiveFeed feed =
                from.target().isPresent()
                        ? ArchiveFeed.unlimited(home)
                        : new ArchiveFeed(home, plan.lastSegment());
        RestoredCatalog catalog = new RestoredCatalog();
        Optional<String> lastCommit;
        try {
            lastCommit =
                    server.recover(
                            settings(server, feed), cancellation, () -> adapt(server, catalog));
        } catch (IOException e) {
            throw String.valueOf(e.getMessage()).contains("before configured recovery target")
                    ? new IOException(
                            e.getMessage()
                                    + ". Choose an earlier target, or none for the end of the archive",
                            e)
                    : e;
        }
        int timeline = ControlFile.read(installation.programs(), data).timeline();
        if (from.target().isPresent()) {
            ReplayTarget.requireReached(data, timeline);
        } else {
            requireNoGap(feed, lastCommit);
        }
        if (!from.isClone() && timeline <= plan.highestTimeline()) {
            throw new IOException(
                    "timeline "
                            + timeline
                            + " is already in the archive, but its history file couldn't be read; check the repository, or use the mode clone");
        }
        // every later timeline inherits this, so that a surviving member keeps its data
        Path history = HistoryFile.file(data, timeline);
        AtomicFiles.replace(
                history,
                ForeignText.read(history).stripTrailing() + UsedTarget.mark(from) + "\n",
                AtomicFiles.Access.in(data));
        return catalog.verdict(lastCommit);
    }

    private List<String> settings(IsolatedServer server, ArchiveFeed feed) throws IOException {
        List<String> settings = new ArrayList<>();
        settings.add("restore_command=" + feed.restoreCommand(from.source(), server.data()));
        settings.add("recovery_target_timeline=" + plan.timeline());
        from.target()
                .ifPresent(target ->
                        settings.add(
                                ReplayTarget.setting(target, from.restorePoint().isPresent())));
        Map<String, String> parameters = server.installation().parameters();
        // without archiving, no file may be left waiting for it
        settings.add("archive_mode=" + (parameters.containsKey("archive_mode") ? "on" : "off"));
        return settings;
    }

    private void adapt(IsolatedServer isolated, RestoredCatalog catalog)
            throws IOException, SQLException {
        PgConnections.Target server =
                isolated.home()
                        .target(
                                isolated.data(),
                                postgres.superuser().username(),
                                postgres.listen().database(),
                                "recovery");
        if (citus.isPresent()) {
            if (lacksPoint(from, othersRun)) {
                throw new IOException(
                        NEEDS_POINT
                                + "The newest ones are "
                                + RestorePoints.listOn(server).reversed().stream()
                                        .limit(POINTS_SHOWN)
                                        .toList());
            }
            PgConnections.Target database = server.to(citus.get().database());
            RestoredMetadata.adapt(database, postgres.superuser(), from.isClone());
            RecoveryNote.write(database, from.restorePoint());
            if (citus.get().group() == CitusNode.COORDINATOR) {
                ClientBlock.begin(database);
                LOG.info(
                        "the Citus database admits only superusers until all groups are at the same restore point, or until kumkictl citus accept 0");
            }
        }
        if (from.target().isPresent()) {
            catalog.visit(server);
        }
        if (from.isClone()) {
            catalog.detach(server, postgres.listen().port());
        } else if (from.target().isEmpty()) {
            catalog.holdSubscriptions(server);
        }
        catalog.namePrepared(server);
    }

    private void requireNoGap(ArchiveFeed feed, Optional<String> lastCommit) throws IOException {
        Optional<String> gap =
                feed.gap()
                        .map(text ->
                                text
                                        + lastCommit
                                                .map(time ->
                                                        ". The last commit before it was at "
                                                                + time)
                                                .orElse(""));
        if (gap.isPresent() && !from.acceptGap()) {
            throw new IOException(
                    gap.get()
                            + ". Repair the repository, or set bootstrap.from_backup.accept_gap: true to give up all later commits");
        }
        gap.ifPresent(text ->
                LOG.atWarn()
                        .addKeyValue("reason", text)
                        .log("the data is incomplete, as bootstrap.from_backup.accept_gap allows"));
    }
}
