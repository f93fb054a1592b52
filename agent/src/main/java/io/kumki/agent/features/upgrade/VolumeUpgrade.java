package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataModes;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.EarlierCopyMarker;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.StandbySignal;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.archive.ReadySegments;
import io.kumki.agent.postgres.rejoin.data.MountPoints;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MajorUpgrade;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Upgrades the data of a single server before its agent starts. The caller holds the volume's
 * locks. Calls block.
 *
 * <ol>
 *   <li>The old version starts without clients, which also recovers crashed data.
 *   <li>pg_upgrade checks, and then copies the files, or links them if there is no room.
 *   <li>{@link VolumeShelf} exchanges the data. Any failure before that leaves the old version.
 *   <li>The new version updates extensions and statistics.
 * </ol>
 */
public final class VolumeUpgrade {

    private static final Logger LOG = LoggerFactory.getLogger(VolumeUpgrade.class);

    /** A copy must leave room for the WAL of the running server. */
    private static final long SPARE_BYTES = 1L << 30;

    /** From this version on, PostgreSQL records the collation version of a database. */
    private static final int RECORDS_COLLATION = 15;

    private final PostgresConfig config;
    private final VolumeShelf shelf;
    private final Path live;
    private final Cancellation cancellation;

    /** What the old server showed. */
    private record Survey(OldCluster old, Requirements needed, CarriedSlots slots) {}

    public VolumeUpgrade(PostgresConfig config, VolumeShelf shelf, Cancellation cancellation) {
        this.config = config;
        this.shelf = shelf;
        this.live = shelf.files().live();
        this.cancellation = cancellation;
    }

    /** Completes an interrupted upgrade, or removes it. Returns whether it completed one. */
    public boolean resume() throws IOException, InterruptedException {
        if (!shelf.exists() || shelf.at(VolumeShelf.Step.CONFIRM)) {
            return false;
        }
        if (!shelf.committed()) {
            LOG.info("removing the files of an interrupted upgrade");
            shelf.files().discard();
            return false;
        }
        LOG.info("continuing an interrupted upgrade, which had passed its point of no return");
        shelf.files().endProcesses();
        makeStartable();
        complete();
        return true;
    }

    /** Call {@link #resume} first. */
    public void run(int major, boolean takesBackups) throws IOException, InterruptedException {
        int from = DataDirectories.major(live);
        try {
            mustBeSettled();
            makeStartable();
            shelf.files().open();
            shelf.commit(build(major, takesBackups));
        } catch (IOException | SQLException e) {
            if (!shelf.committed()) {
                shelf.files().discard();
            }
            throw new IOException(
                    "%s\nThe data is still that of PostgreSQL %2$d. Set PG_VERSION=%2$d to run it"
                            .formatted(
                                    cancellation.cancelled()
                                            ? "the container was stopped"
                                            : e.getMessage(),
                                    from),
                    e);
        }
        complete();
    }

    private void mustBeSettled() throws IOException {
        if (shelf.committed()) {
            throw new IOException(
                    "the last upgrade isn't confirmed. Run kumkictl upgrade --confirm, or delete "
                            + shelf.files().shelf());
        }
        // a single server passes through recovery at each start, and may have been killed there
        boolean primary = StandbySignal.isPrimaryData(live) || StandbySignal.marksDemotion(live);
        if (!primary
                || !UnfinishedMarker.isWhole(live)
                || UpgradeShelf.of(live).look().barsStart()
                || Stream.of(CoveredServerMarker.NAME, EarlierCopyMarker.NAME)
                        .map(live::resolve)
                        .anyMatch(Files::exists)) {
            throw new IOException(
                    "the data is a standby's, or has unfinished work. Let it run as a primary first");
        }
        MountPoints.mustBeAbsentIn(live);
    }

    /** In a new container, another process may have the number in {@code postmaster.pid}. */
    private void makeStartable() throws IOException {
        PostmasterPid.mustBeStopped(live);
        DataModes.correctDirectory(live);
        Files.deleteIfExists(live.resolve("postmaster.pid"));
        Files.deleteIfExists(live.resolve("standby.signal"));
    }

    private MajorUpgrade build(int major, boolean takesBackups) throws IOException, SQLException {
        LOG.atInfo()
                .addKeyValue("from", DataDirectories.major(live))
                .addKeyValue("to", major)
                .log("checking the data for the upgrade");
        Survey survey = survey();
        VersionNotes.of(config.parameters(), survey.old.major(), major)
                .forEach(VolumeUpgrade::warn);
        String oldIdentifier = identifier(live);
        Path next = shelf.files().next();
        try (Sandbox sandbox =
                new Sandbox(config, shelf.files(), survey.old.superuser(), cancellation)) {
            sandbox.initdb(survey.old, major, next);
            archive(next, takesBackups);
            sandbox.visit(
                    next,
                    List.of(),
                    empty -> {
                        refuse(survey.needed.missingIn(empty, major));
                        survey.needed
                                .otherIcu(empty, major)
                                .ifPresent(change ->
                                        warn(
                                                change
                                                        + ". Run REINDEX on them before clients write"));
                    });
            refuse(new StartTrial(sandbox, shelf.files()).runAsConfigured(config));
            PgUpgrade.run(sandbox, live, next, "--check");
            shelf.files().touch(major);
            if (hasRoomForCopy(live)) {
                LOG.info("pg_upgrade is copying the data");
                PgUpgrade.run(sandbox, live, next).forEach(VolumeUpgrade::warn);
            } else {
                LOG.warn(
                        "pg_upgrade is linking the data, because there is no room for a copy. Afterwards only a backup leads back");
                PgUpgrade.run(sandbox, live, next, "--link").forEach(VolumeUpgrade::warn);
            }
            new TextIndexes(survey.old.major(), major).invalidate(sandbox, next);
            survey.slots.create(sandbox, next);
            sandbox.sync(next);
        }
        return new MajorUpgrade(
                survey.old.major(),
                major,
                oldIdentifier,
                identifier(next),
                Optional.empty(),
                Lsn.ZERO,
                MajorUpgrade.Stage.UNCONFIRMED);
    }

    private Survey survey() throws IOException, SQLException {
        List<Survey> found = new ArrayList<>();
        visit(server -> {
            OldCluster old = OldCluster.read(server);
            Survey survey =
                    new Survey(
                            old, Requirements.read(server), CarriedSlots.read(server, old.major()));
            if (survey.needed.extensions().contains("citus")) {
                throw new IOException("it has Citus, which needs upgrade steps of its own");
            }
            refuse(CatalogObstacles.of(server));
            survey.slots.finishDraining(server, _ -> true);
            warnOfCollations(server, old.major());
            found.add(survey);
        });
        return found.getFirst();
    }

    /** A new image may have another C library than the one that sorted the indexes. */
    private static void warnOfCollations(Queries server, int major) throws SQLException {
        String changed =
                major >= RECORDS_COLLATION
                        ? "datcollversion <> pg_database_collation_actual_version(oid)"
                        : "datcollate NOT IN ('C', 'POSIX')";
        for (String database : server.databases()) {
            if (!server.in(database)
                    .rows(
                            "SELECT 1 FROM pg_database WHERE datname = current_database() AND "
                                    + changed
                                    + " UNION SELECT 1 FROM pg_index, unnest(indcollation) c JOIN pg_collation l ON l.oid = c WHERE collversion <> pg_collation_actual_version(l.oid)")
                    .isEmpty()) {
                warn(
                        "the collation version of database "
                                + database
                                + " has changed or is unknown, so its indexes may miss rows. Run REINDEX DATABASE there, and then ALTER DATABASE with REFRESH COLLATION VERSION");
            }
        }
    }

    /** The old backups need the last WAL, which a crashed server hasn't archived. */
    private void archive(Path next, boolean takesBackups) throws IOException {
        PgPrograms programs = new PgPrograms(config::files);
        Optional<String> former = ServerSettings.archiveCommand(programs, config);
        List<String> obstacles = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        String command = config.parameters().getOrDefault("archive_command", "");
        String library = config.parameters().getOrDefault("archive_library", "");
        ArchiveCheck.check(
                new ArchiveCheck.Archiver(command, library), next, takesBackups, obstacles, notes);
        refuse(obstacles);
        if (former.isPresent() && !former.get().equals(command)) {
            ArchiveCheck.check(
                    new ArchiveCheck.Archiver(former.get(), library),
                    next,
                    takesBackups,
                    obstacles,
                    notes);
            refuse(
                    obstacles.stream()
                            .map(obstacle ->
                                    obstacle
                                            + ". This is about the archive_command that the volume last ran with. To replace it, start the old version once with the new command, and reset any value from ALTER SYSTEM")
                            .toList());
        }
        notes.forEach(VolumeUpgrade::warn);
        ArchiveBacklog backlog = new ArchiveBacklog(live);
        if (backlog.exists()) {
            backlog.putBack();
            backlog.delete();
        }
        if (former.isPresent()
                && ReadySegments.archive(
                                live,
                                former.get(),
                                ServerSettings.standbyRestoreCommand(config),
                                cancellation)
                        > 0) {
            throw new IOException(
                    "the last WAL can't be archived. Check archive_command and its repository");
        }
    }

    private void complete() throws IOException, InterruptedException {
        shelf.exchange();
        int from = shelf.recordedAt(VolumeShelf.Step.FINISH).map(MajorUpgrade::from).orElse(0);
        int major = DataDirectories.major(live);
        LOG.info("updating extensions and statistics");
        try {
            visit(server -> AfterUpgrade.run(server, from, major).forEach(VolumeUpgrade::warn));
        } catch (IOException | SQLException e) {
            shelf.files().endProcesses();
            if (cancellation.cancelled()) {
                throw new IOException(
                        "the container was stopped. Its next start completes the upgrade", e);
            }
            warn(
                    "Run ALTER EXTENSION UPDATE and ANALYZE in each database, and any REINDEX that the release notes advise, because this failed: "
                            + e.getMessage());
        }
        shelf.advance(VolumeShelf.Step.FINISH, VolumeShelf.Step.CONFIRM);
        LOG.atInfo().addKeyValue("version", major).log("the upgrade is complete");
    }

    /** Whether each volume of the data has room for its part a second time. */
    public static boolean hasRoomForCopy(Path data) throws IOException {
        ClusterLinks links = ClusterLinks.of(data);
        Map<FileStore, Long> needed = new HashMap<>();
        needed.put(
                Files.getFileStore(data),
                bytes(data.resolve("base"))
                        + (links.wal().isPresent() ? bytes(links.wal().get()) : 0));
        for (Path location : links.tablespaces().values()) {
            for (Path part : ClusterLinks.tablespaceEntries(data, location)) {
                needed.merge(Files.getFileStore(part), bytes(part), Long::sum);
            }
        }
        for (Map.Entry<FileStore, Long> volume : needed.entrySet()) {
            long spare = Math.min(SPARE_BYTES, volume.getKey().getTotalSpace() / 4);
            if (volume.getKey().getUsableSpace() < volume.getValue() + spare) {
                return false;
            }
        }
        return true;
    }

    private static long bytes(Path entry) throws IOException {
        long sum = entry.toFile().length();
        if (Files.isDirectory(entry) && !DataRemoval.isTheVolumes(entry)) {
            for (Path inner : ClusterLinks.entries(entry)) {
                sum += bytes(inner);
            }
        }
        return sum;
    }

    private void visit(Sandbox.Visitor visitor) throws IOException, SQLException {
        try (Sandbox sandbox =
                new Sandbox(
                        config,
                        shelf.files(),
                        config.superuser().username().orElse("postgres"),
                        cancellation)) {
            sandbox.visit(live, List.of(), visitor);
        }
    }

    private String identifier(Path data) throws IOException {
        return ControlFile.read(
                        new PgPrograms(config::files).forMajor(DataDirectories.major(data)), data)
                .systemIdentifier();
    }

    private static void refuse(List<String> obstacles) throws IOException {
        if (!obstacles.isEmpty()) {
            throw new IOException(String.join("\n", obstacles));
        }
    }

    private static void warn(String sentence) {
        LOG.atWarn().addKeyValue("reason", sentence).log("the upgrade needs attention");
    }
}
