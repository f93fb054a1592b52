package io.kumki.agent.features.dump;

import io.kumki.agent.config.DumpSettings;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.RepeatedStep;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dumps the roles and the databases once. Each file is written, synced and renamed before older
 * ones expire. A database that fails doesn't stop the others. Calls block.
 *
 * @param origin see {@link DumpFile}
 */
record DumpRun(
        DumpSettings settings,
        DumpServer local,
        Member leader,
        String origin,
        Cancellation cancellation) {
    private static final Logger LOG = LoggerFactory.getLogger(DumpRun.class);

    /** A connection limit of -2 marks a database whose DROP was interrupted. */
    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1";

    /** Which stored dumps make a new one unnecessary. */
    private enum Reuse {
        NOTHING,
        THIS_INTERVAL
    }

    /** Takes the dumps that the current interval lacks, and returns all of its dumps. */
    List<DumpFile> due(Instant now) throws IOException, SQLException {
        DumpServer source = source();
        return take(source, selected(source, Optional.empty()), now, Reuse.THIS_INTERVAL);
    }

    List<DumpFile> requested(Optional<String> database, Instant now)
            throws IOException, SQLException {
        DumpServer source = source();
        List<String> names = selected(source, database);
        if (names.isEmpty()) {
            throw new IOException(
                    database.map(name ->
                                    local.config().memberName()
                                            + " has no database "
                                            + name
                                            + " that accepts connections")
                            .orElse(
                                    "dumps.filter = "
                                            + settings.filter()
                                            + " matches no database"));
        }
        return take(source, names, now, Reuse.NOTHING);
    }

    /**
     * A dump is named with the current time, so it must not hold the old data of a late standby.
     */
    private DumpServer source() throws IOException, SQLException {
        try (Connection connection = local.connect()) {
            String late =
                    """
                    SELECT CASE WHEN pg_is_in_recovery() THEN
                      current_setting('recovery_min_apply_delay') <> '0' OR pg_is_wal_replay_paused()
                      OR pg_last_wal_replay_lsn() < '%s'
                        AND coalesce(pg_last_xact_replay_timestamp(), '-infinity') < now() - interval '1 min'
                    END
                    """
                            .formatted(leader.wal().location().orElse(Lsn.ZERO));
            return DumpServer.column(connection, late).contains("t")
                    ? DumpServer.of(local.config(), leader)
                    : local;
        }
    }

    private List<String> selected(DumpServer source, Optional<String> only) throws SQLException {
        try (Connection connection = source.connect()) {
            return DumpServer.column(connection, DATABASES).stream()
                    .filter(name -> only.map(name::equals).orElseGet(() -> scheduled(name)))
                    .toList();
        }
    }

    private boolean scheduled(String name) {
        return name.contains(settings.filter())
                && !name.equals("template1")
                && !name.equals(DumpLoad.UNFINISHED)
                && !name.startsWith(DumpLoad.REPLACED);
    }

    private List<DumpFile> take(DumpServer source, List<String> databases, Instant now, Reuse reuse)
            throws IOException {
        createDirectory();
        List<DumpFile> complete = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        try (FileChannel lock =
                FileChannel.open(
                        workFile("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (lock.tryLock() == null) {
                throw new IOException(
                        "another member is writing dumps to "
                                + settings.directory()
                                + "; try again later");
            }
            Map<String, List<DumpFile>> stored =
                    stored(settings.directory()).stream()
                            .collect(Collectors.groupingBy(DumpFile::database));
            for (String database :
                    Stream.concat(Stream.of(DumpFile.ROLES), databases.stream()).toList()) {
                DumpFile wanted = new DumpFile(database, now, origin);
                List<DumpFile> earlier = stored.getOrDefault(database, List.of());
                Optional<DumpFile> taken =
                        DumpPlan.alreadyTaken(wanted, earlier, settings.interval())
                                .filter(_ -> reuse == Reuse.THIS_INTERVAL);
                try {
                    if (taken.isEmpty()) {
                        write(source, wanted, earlier);
                    }
                    complete.add(taken.orElse(wanted));
                } catch (IOException e) {
                    failures.add(wanted.name() + ": " + Dumps.describe(e));
                }
                if (cancellation.cancelled()) {
                    throw new IOException("the dump was cancelled");
                }
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException(
                    "%d of %d dumps failed, first %s"
                            .formatted(failures.size(), databases.size() + 1, failures.getFirst()));
        }
        return complete;
    }

    private void createDirectory() throws IOException {
        Path directory = settings.directory();
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
        }
        if (directory.toRealPath().startsWith(local.config().files().dataDir().toRealPath())) {
            throw new IOException(
                    "dumps.directory = "
                            + directory
                            + " is inside the data directory, which a rejoin may replace; choose another one");
        }
    }

    private void write(DumpServer source, DumpFile file, List<DumpFile> earlier)
            throws IOException {
        Path partial = workFile("partial");
        try {
            boolean unlogged = source.equals(local) && lacksUnloggedRows(source, file.database());
            DumpServer from = unlogged ? DumpServer.of(local.config(), leader) : source;
            ProgramRun run = dump(from, file.database(), partial);
            // The server's messages may be translated, so any error may be a recovery conflict.
            if (!run.succeeded()
                    && run.ending() == ProgramRun.Ending.EXITED
                    && from.equals(local)
                    && !leader.name().value().equals(local.config().memberName())) {
                LOG.atWarn()
                        .addKeyValue("error", run.summary())
                        .log("the dump failed on this standby, so it is repeated from the leader");
                run = dump(DumpServer.of(local.config(), leader), file.database(), partial);
            }
            DumpServer.require(
                    unlogged
                            ? "only the leader has the rows of unlogged tables, and the dump from there"
                            : "the dump",
                    run);
            AtomicFiles.flush(partial);
            AtomicFiles.rename(partial, settings.directory().resolve(file.name()));
        } finally {
            Files.deleteIfExists(partial);
        }
        for (DumpFile old : DumpPlan.expired(file, earlier, settings)) {
            Files.deleteIfExists(settings.directory().resolve(old.name()));
        }
    }

    /**
     * On a standby, pg_dump omits the contents of unlogged tables and sequences without a warning.
     */
    private static boolean lacksUnloggedRows(DumpServer source, String database)
            throws IOException {
        if (database.equals(DumpFile.ROLES)) {
            return false;
        }
        try (Connection connection = source.in(database).connect()) {
            return !DumpServer.column(
                            connection,
                            "SELECT 1 FROM pg_class WHERE relpersistence = 'u' AND pg_is_in_recovery() LIMIT 1")
                    .isEmpty();
        } catch (SQLException e) {
            throw new IOException("can't check for unlogged tables: " + e.getMessage(), e);
        }
    }

    private ProgramRun dump(DumpServer server, String database, Path partial) throws IOException {
        Files.deleteIfExists(partial); // the program of a killed agent may still write to it
        requireRoom();
        Files.createFile(
                partial,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        boolean roles = database.equals(DumpFile.ROLES);
        String maintenance = server.target().database();
        ProgramCall call =
                roles
                        ? server.call("pg_dumpall", "--roles-only", "--database=" + maintenance)
                        : server.call("pg_dump", "--format=custom", "--lock-wait-timeout=5min");
        Cancellation stop = new Cancellation();
        try (Cancellation.Hook _ = cancellation.onCancel(stop::cancel);
                RepeatedStep watch = new RepeatedStep(this::requireRoom, _ -> stop.cancel())) {
            ProgramRun run =
                    server.run(
                            roles ? maintenance : database,
                            call.plus(List.of("--no-sync", "--file=" + partial)).cancelledBy(stop));
            Optional<Exception> full = watch.failure();
            if (full.isPresent()) {
                throw new IOException(full.get().getMessage(), full.get());
            }
            return run;
        }
    }

    private void requireRoom() throws IOException {
        File volume = settings.directory().toFile();
        if (DumpPlan.nearlyFull(volume.getUsableSpace(), volume.getTotalSpace())) {
            throw new IOException(
                    "the volume of "
                            + volume
                            + " is nearly full; enlarge it, or delete dumps and lower dumps.keep_last");
        }
    }

    private Path workFile(String kind) {
        return settings.directory().resolve(".kumki-" + origin + "." + kind);
    }

    /** The dumps of all origins, the oldest first. */
    static List<DumpFile> stored(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.flatMap(
                            file -> DumpFile.parse(String.valueOf(file.getFileName())).stream())
                    .sorted(Comparator.comparing(DumpFile::time).thenComparing(DumpFile::database))
                    .toList();
        }
    }
}
