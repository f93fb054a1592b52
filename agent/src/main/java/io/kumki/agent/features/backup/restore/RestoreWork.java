package io.kumki.agent.features.backup.restore;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.ha.model.Situation;
import io.kumki.ha.restore.RestoreFacts;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Carries out the jobs of a restore. Each can be repeated after a crash at any point. Calls block.
 *
 * @param s the situation in which the job was started
 */
record RestoreWork(
        Situation s,
        NodeConfig node,
        PostgresConfig postgres,
        Cancellation cancellation,
        Consumer<String> progress) {

    private static final Duration STATEMENT_LIMIT = Duration.ofMinutes(1);

    /** Work on the promoted server. */
    @FunctionalInterface
    private interface Visitor {
        void visit(PgConnections.Target server) throws SQLException;
    }

    /** Returns a text for the operator. */
    String perform(Job job) throws IOException, SQLException, InterruptedException {
        DataShelf shelf = DataShelf.of(postgres.files().dataDir());
        return switch (job) {
            case CHECK -> request().undoes() ? check(shelf).undo(request()) : checkRestore(shelf);
            case PREPARE -> request().undoes() ? prepareUndo(shelf) : prepare(shelf);
            case INSTALL -> install(shelf);
            case FOLLOW -> follow(shelf);
            case MARK -> mark(shelf);
            case DISCARD -> discard(shelf);
            case DELETE -> {
                shelf.delete(Disk.KEPT);
                yield "the kept data is deleted";
            }
        };
    }

    private Request request() {
        return s.cluster().restore().request().orElseThrow();
    }

    private Generation current() {
        return s.cluster().restore().current().orElseThrow();
    }

    private BackupSettings settings() throws IOException {
        return node.backup()
                .orElseThrow(() ->
                        new IOException(
                                "backups are off on this member; set backup.enabled: true"));
    }

    private RestoreCheck check(DataShelf shelf) throws IOException {

        return new RestoreCheck(
                s, postgres, shelf, new PgBackRest(settings(), postgres, cancellation));
    }

    private String checkRestore(DataShelf shelf)
            throws IOException, SQLException, InterruptedException {
        Optional<CitusSettings> coordinator = node.citus().filter(citus -> citus.group() == 0);
        if (coordinator.isPresent() && request().member().equals(s.me())) {
            new RestorePoints(coordinator.get(), postgres)
                    .require(request().target().orElseThrow());
        }
        return check(shelf).restore(request());
    }

    /** The kept data stays untouched while the undo can still be dropped. */
    private String prepareUndo(DataShelf shelf) throws IOException {
        check(shelf).undo(request());
        return "";
    }

    private String prepare(DataShelf shelf) throws IOException, SQLException, InterruptedException {
        Instant target = request().target().orElseThrow();
        BaseBackup backup =
                check(shelf)
                        .backupBefore(target)
                        .orElseThrow(() -> new IOException("the backup of the plan has expired"));
        Path data = shelf.prepared();
        RestoredCatalog catalog =
                new RestoredCatalog(PgConnections.Target.local(postgres, "restore"));
        progress.accept("copying backup " + backup.label());
        discard(shelf);
        DataShelf.create(data);
        new PgBackRest(settings(), postgres, cancellation)
                .restore(backup.label(), backup.repository(), data);
        DataShelf.mustHaveNoTablespace(data);
        DataShelf.withWal(shelf.live(), wal -> wal.provideFor(data));
        Files.deleteIfExists(data.resolve("postgresql.auto.conf"));
        CarriedFiles.copyHistories(shelf.live(), data);

        progress.accept("replaying WAL");
        Optional<String> lastCommit =
                promote(
                        data,
                        postgres.files().dataDir(),
                        List.of(
                                restoreCommand(data),
                                "recovery_target_timeline=" + s.timeline(),
                                ReplayTarget.setting(target, node.citus().isPresent())),
                        server -> {
                            catalog.visit(server);
                            catalog.namePrepared(server);
                        });
        verify(data, ControlFile.read(new PgPrograms(postgres::files), data));
        String result = catalog.verdict(lastCommit);
        shelf.mustBeMovable();
        CarriedFiles.copyConfiguration(shelf.live(), data);
        DataShelf.mark(data, request().number());
        return result;
    }

    /** Begins a new timeline, and returns the time of the last commit that was replayed. */
    private Optional<String> promote(
            Path data, Path configuredIn, List<String> recovery, Visitor visitor)
            throws IOException, SQLException, InterruptedException {
        try (ServerHome home = ServerHome.create("kumki-restore")) {
            PgConnections.Target target =
                    home.target(
                            data,
                            postgres.superuser().username(),
                            postgres.listen().database(),
                            "restore");
            return new IsolatedServer(new ServerSetup(postgres), data, home, configuredIn, Map.of())
                    .recover(
                            recovery,
                            cancellation,
                            () -> {
                                setPasswords(target);
                                visitor.visit(target);
                            });
        }
    }

    /** A password that was changed after the target would lock out the agents and the standbys. */
    private void setPasswords(PgConnections.Target target) throws SQLException {
        try (Connection connection = PgConnections.openPatiently(target, STATEMENT_LIMIT)) {
            ConfiguredRoles.repair(
                    connection,
                    postgres,
                    List.of(postgres.superuser(), postgres.replication(), postgres.rewind()));
        }
    }

    private String restoreCommand(Path data) throws IOException {
        return "restore_command=" + settings().walCommand(data, "archive-get %f \"%p\"");
    }

    private void verify(Path data, ControlFile control) throws IOException {
        DataShelf.mustHaveNoTablespace(data);
        if (control.timeline() <= s.timeline()
                || !s.cluster()
                        .systemIdentifier()
                        .equals(Optional.of(control.systemIdentifier()))) {
            throw new IOException("the restored data isn't on a new timeline of this cluster");
        }
        ReplayTarget.requireReached(data, control.timeline());
    }

    private String install(DataShelf shelf) throws IOException, SQLException, InterruptedException {
        Generation current = current();
        if (current.undoes()
                && DataShelf.is(shelf.live(), current.origin().number())
                && DataShelf.is(shelf.prepared(), current.number() - 1)) {
            // The restored data couldn't be installed, so no timeline was abandoned.
            DataShelf.withWal(shelf.live(), SeparateWal::install);
            DataShelf.mark(shelf.live(), current.number());
            return "the data directory stays as it was";
        }
        Path data = current.undoes() ? original(shelf) : shelf.prepared();
        if (current.undoes() && ControlFile.exists(data) && !DataShelf.is(data, current.number())) {
            // "latest" must never again mean the abandoned timeline
            IsolatedServer.stopLeftover(new ServerSetup(postgres), data);
            CarriedFiles.copyHistories(shelf.live(), data);
            if (ControlFile.exists(shelf.live())) {
                CarriedFiles.copyConfiguration(shelf.live(), data);
            }
            promote(
                    data,
                    data,
                    List.of(restoreCommand(data), "recovery_target_timeline=current"),
                    _ -> {});
            DataShelf.mark(data, current.number());
        }
        if (!DataShelf.is(data, current.number())) {
            throw new IOException("the data isn't in " + data + ": is its volume mounted?");
        }
        return putInPlace(shelf, data);
    }

    private String mark(DataShelf shelf) throws IOException {
        if (!ControlFile.exists(shelf.live())) {
            throw new IOException(shelf.live() + " no longer has data to mark");
        }
        DataShelf.mark(shelf.live(), current().number());
        return "the data directory is marked as generation " + current().number();
    }

    private String follow(DataShelf shelf) throws IOException {
        if (RestoreFacts.reusesKept(current())) {
            Path data = original(shelf);
            if (Files.isDirectory(data)) {
                DataShelf.mark(data, current().number());
                return putInPlace(shelf, data);
            }
        }
        shelf.setAside();
        return "the replaced data is kept in " + shelf.shelf();
    }

    /**
     * Where the data from before the restore is. A member that was down still has to move it there.
     */
    private Path original(DataShelf shelf) throws IOException {
        long origin = current().origin().number();
        if (DataShelf.is(shelf.live(), origin)) {
            shelf.setAside();
        }
        return shelf.kept(origin);
    }

    private static String putInPlace(DataShelf shelf, Path data) throws IOException {
        Path dynamic = shelf.live().resolve(DynamicConfigCache.FILE);
        if (Files.exists(dynamic)) {
            CarriedFiles.copy(dynamic, data.resolve(DynamicConfigCache.FILE));
        }
        shelf.install(data);
        return data + " is now the data directory";
    }

    private String discard(DataShelf shelf) throws IOException {
        MarkedProcesses.OF_COPY.kill(shelf.prepared());
        IsolatedServer.stopLeftover(new ServerSetup(postgres), shelf.prepared());
        shelf.delete(Disk.PREPARED);
        return "the unused restored data is deleted";
    }
}
