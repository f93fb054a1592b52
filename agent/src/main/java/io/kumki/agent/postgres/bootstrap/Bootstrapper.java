package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.ServerStarter;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.agent.postgres.rejoin.data.SetAside;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.agent.postgres.settings.ConfigFiles.Role;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.LocalAddress;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.agent.postgres.sql.PgPass.Temporary;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.sql.SessionSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates a cluster with initdb, a command or a backup, starts it, and makes its roles. */
public final class Bootstrapper {

    /**
     * A file in the data directory until the cluster is complete. Unlike the {@link
     * UnfinishedMarker}, it stays with a volume that is mounted there. A backup may contain it too,
     * so it never justifies deleting data.
     */
    public static final String INCOMPLETE = KumkiFile.FIRST_START.text();

    /** Restoring a backup or filling a schema may take long, but still needs a limit. */
    public static final Duration SCRIPT_LIMIT = Duration.ofHours(24);

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrapper.class);

    private final ServerSetup installation;
    private final ServerStarter starter;
    private final CustomBootstrap custom;
    private final ServerHooks hooks;
    private final Optional<BackupRepository> repository;
    private volatile Optional<WorkPlace> begun = Optional.empty();

    public Bootstrapper(
            ServerSetup installation,
            ServerStarter starter,
            CustomBootstrap custom,
            ServerHooks hooks,
            Optional<BackupRepository> repository) {
        this.installation = installation;
        this.starter = starter;
        this.custom = custom;
        this.hooks = hooks;
        this.repository = repository;
    }

    public OperationResult bootstrap(BootstrapConfig bootstrap, Cancellation cancellation)
            throws IOException, InterruptedException {
        Path dataDir = installation.dataDir();
        begun = Optional.empty();
        if (!DataDirectories.isEmpty(dataDir)) {
            return new OperationResult.Failed(
                    "cannot bootstrap: " + dataDir + " isn't empty; nothing was changed");
        }
        removeStagedBackup();
        if (bootstrap.fromBackup().isPresent()) {
            return restore(bootstrap.fromBackup().get(), cancellation);
        }
        Optional<String> refusal =
                bootstrap.method().equals("initdb")
                        ? refusesInitdb(bootstrap, cancellation)
                        : Optional.empty();
        if (refusal.isPresent()) {
            return new OperationResult.Failed(refusal.get());
        }
        mark(dataDir, WorkPlace.of(dataDir));
        if (!bootstrap.method().equals("initdb")) {
            return custom.run(bootstrap, cancellation, () -> markMade(dataDir));
        }
        // loads the JDBC driver while initdb runs
        Thread.startVirtualThread(DriverManager::getDrivers);
        NewDataDirectory initdb = new NewDataDirectory(installation, bootstrap);
        ProgramRun run = initdb.run(cancellation);
        markMade(dataDir);
        if (cancellation.cancelled()) {
            return new OperationResult.Cancelled();
        }
        if (!run.succeeded()) {
            return new OperationResult.Failed("initdb failed: " + run.summary());
        }
        initdb.writeAccess();
        installation.override(HeldArchive.parameters(installation.major()));
        return starter.start(
                        new Role.Primary(),
                        firstArguments(bootstrap),
                        installation.config().pgCtlTimeout(),
                        cancellation)
                .result();
    }

    private Optional<String> refusesInitdb(BootstrapConfig bootstrap, Cancellation cancellation)
            throws IOException, InterruptedException {
        Path dataDir = installation.dataDir();
        if (!bootstrap.initdbProblems().isEmpty()) {
            return Optional.of(
                    "initdb was not run: " + String.join("; ", bootstrap.initdbProblems()));
        }
        Optional<String> obstacle = new NewDataDirectory(installation, bootstrap).obstacle();
        if (obstacle.isPresent()) {
            return obstacle.map(why -> "initdb was not run: " + why);
        }
        if (Files.exists(dataDir.resolve("lost+found"))) {
            return Optional.of(
                    "initdb refuses %s because it contains lost+found: mount the volume at %s instead, or keep the data in a subdirectory"
                            .formatted(dataDir, dataDir.getParent()));
        }
        Optional<String> refusal =
                repository.isPresent()
                        ? repository.get().refusesInitdb(cancellation)
                        : Optional.empty();
        // a volume may have been mounted during the wait for the repository
        return DataDirectories.isEmpty(dataDir)
                ? refusal
                : Optional.of(dataDir + " is no longer empty; nothing was changed");
    }

    private OperationResult restore(FromBackup from, Cancellation cancellation)
            throws IOException, InterruptedException {
        Path dataDir = installation.dataDir();
        StagedBackup staged = new StagedBackup(installation);
        Path data = staged.create();
        WorkPlace place = WorkPlace.of(dataDir);
        try {
            installation.use(repository.orElseThrow().restore(from, data, cancellation));
        } catch (IOException | SQLException e) {
            return cancellation.cancelled()
                    ? new OperationResult.Cancelled()
                    : new OperationResult.Failed("bootstrap.from_backup: " + e.getMessage());
        }
        place.mustBe(dataDir);
        if (WorkPlace.hasControlFile(dataDir)) {
            return new OperationResult.Failed(
                    dataDir + " has received other data meanwhile, which stays as it is");
        }
        mark(dataDir, place);
        staged.install();
        markMade(dataDir);
        return custom.start("from_backup", new Role.Primary(), cancellation);
    }

    /** Removes what an unfinished {@code bootstrap.from_backup} has restored. */
    public void removeStagedBackup() throws IOException {
        new StagedBackup(installation).remove();
    }

    /** Closes the port to clients. Opening it needs a restart. */
    private List<String> firstArguments(BootstrapConfig bootstrap) {
        PostgresConfig config = installation.config();
        List<String> arguments = new ArrayList<>();

        if (bootstrap.listen() != BootstrapConfig.Listen.ALL) {
            boolean socket =
                    bootstrap.listen() == BootstrapConfig.Listen.SOCKET
                            && config.sockets().superuser()
                            && !"".equals(config.parameters().get("unix_socket_directories"));
            arguments.add("--listen_addresses=" + (socket ? "" : "localhost"));
        }
        return arguments;
    }

    /**
     * Marks the bootstrap as unfinished, so that a half-created cluster is never started. The
     * parent of a mount point may not be writable. The bootstrap then continues without the marker.
     */
    private void mark(Path dataDir, WorkPlace place) {
        begun = Optional.of(place);
        try {
            UnfinishedMarker.beginBootstrap(dataDir, place);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't mark this bootstrap as unfinished: if the agent is killed now, delete the data directory, since a half-created cluster looks complete");
        }
    }

    private void markMade(Path dataDir) throws IOException {
        WorkPlace place = begun.orElseThrow().afterwards(dataDir);
        mark(dataDir, place);
        if (place.system().isPresent()) {
            AtomicFiles.replace(dataDir.resolve(INCOMPLETE), "", AtomicFiles.Access.in(dataDir));
        }
    }

    /**
     * Roles and {@code post_bootstrap} on the new primary. The caller then writes the configuration
     * files, so that archiving begins.
     */
    public OperationResult afterBootstrap(BootstrapConfig bootstrap, Cancellation cancellation)
            throws IOException, InterruptedException {
        PostgresConfig config = installation.config();
        try (Connection connection =
                PgConnections.openPatiently(
                        PgConnections.Target.local(config, "bootstrap"), Duration.ofSeconds(30))) {
            RoleSql.silence(connection);
            if (config.superuser().password().isPresent()) {
                RoleSql.ensure(connection, config.superuser(), "SUPERUSER");
            }
            Optional<OperationResult> failure = setUpExtensions(bootstrap);
            if (failure.isEmpty()) {
                failure = postBootstrap(bootstrap, cancellation);
            }
            if (failure.isPresent()) {
                return failure.get();
            }
            RoleSql.ensure(connection, config.replication(), "REPLICATION");
            Optional<String> rewind = config.rewind().username();
            if (rewind.isPresent() && !config.rewind().equals(config.superuser())) {
                RoleSql.ensure(connection, config.rewind(), "");
                RoleSql.grantRewind(connection, rewind.get());
            }
        } catch (SQLException e) {
            return new OperationResult.Failed(
                    "the new cluster's roles can't be created: " + e.getMessage());
        }
        installation.override(Map.of());
        OperationResult finished = custom.finish(firstArguments(bootstrap), cancellation);
        if (finished.done()) {
            begun = Optional.empty();
            Files.deleteIfExists(installation.dataDir().resolve(INCOMPLETE));
            AtomicFiles.flush(installation.dataDir());
            UnfinishedMarker.end(installation.dataDir());
        }
        return finished;
    }

    /** Data from a custom method brings its own extensions. */
    private Optional<OperationResult> setUpExtensions(BootstrapConfig bootstrap) {
        try {
            if (bootstrap.method().equals("initdb")) {
                hooks.created();
            }
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(
                    new OperationResult.Failed(
                            "the new cluster's extension can't be set up: " + e.getMessage()));
        }
    }

    /**
     * Sets aside the data of a bootstrap by this agent, or by an earlier one that was killed. The
     * server must be stopped.
     *
     * @param copied the copy of a remote with which a standby cluster began
     */
    public OperationResult discard(Optional<WorkPlace> copied) throws IOException {
        installation.override(Map.of());
        custom.discard();
        removeStagedBackup();
        Path dataDir = installation.dataDir();
        Optional<WorkPlace> made = begun.or(() -> copied);
        if (made.isEmpty() && UnfinishedMarker.read(dataDir).isEmpty()) {
            return new OperationResult.Done("nothing was made, so " + dataDir + " stays as it is");
        }
        String what =
                made.isPresent()
                        ? SetAside.currentAttempt(dataDir, made.get())
                        : SetAside.orRemove(dataDir, UnfinishedMarker.place(dataDir));
        UnfinishedMarker.end(dataDir);
        begun = Optional.empty();
        return new OperationResult.Done(what);
    }

    private Optional<OperationResult> postBootstrap(
            BootstrapConfig bootstrap, Cancellation cancellation) throws IOException {
        // a backup already has what the script creates
        if (bootstrap.postBootstrap().isEmpty() || bootstrap.fromBackup().isPresent()) {
            return Optional.empty();
        }
        PostgresConfig config = installation.config();
        LocalAddress at = LocalAddress.ofSuperuser(config);
        String conninfo =
                ConnInfo.to(
                                at.host(),
                                at.port(),
                                config.listen().database(),
                                config.superuser().at(at.host()))
                        .forMajor(installation.major())
                        .text();
        List<String> words = new ArrayList<>(ShellWords.split(bootstrap.postBootstrap().get()));
        words.add(conninfo);
        try (Temporary passFile =
                PgPass.temporary(
                        config.files().pgpass(),
                        PgPass.lines(at.host(), at.port(), config.superuser()))) {
            ProgramRun run =
                    Programs.run(
                            passFile.give(
                                    ProgramCall.of(words)
                                            // a custom bootstrap's socket isn't in the usual place
                                            .with("PGHOST", at.host())
                                            .with(
                                                    "PGOPTIONS",
                                                    "-c synchronous_commit=local "
                                                            + SessionSettings.forPrograms(
                                                                    installation.major()))
                                            .within(SCRIPT_LIMIT)
                                            .cancelledBy(cancellation)));
            if (cancellation.cancelled()) {
                return Optional.of(new OperationResult.Cancelled());
            }
            return run.succeeded()
                    ? Optional.empty()
                    : Optional.of(
                            new OperationResult.Failed("post_bootstrap failed: " + run.summary()));
        }
    }
}
