package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.process.ServerStarter;
import io.kumki.agent.postgres.process.ServerStopper;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.settings.BootstrapAccess;
import io.kumki.agent.postgres.settings.ConfigFiles.Role;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.settings.ServerSetup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Creates a cluster with the operator's own command, such as the restore of a backup, and lets it
 * recover and leave recovery.
 *
 * <p>Meanwhile {@code pg_hba.conf} admits only the agent, because the restored cluster may hold
 * other roles and rules than configured.
 */
public final class CustomBootstrap {

    private static final Set<String> NOT_PASSED =
            Set.of(
                    "command",
                    "no_params",
                    "keep_existing_recovery_conf",
                    "recovery_conf",
                    "scope",
                    "datadir");

    private final ServerSetup installation;
    private final ServerStarter starter;
    private final ServerStopper stopper;
    private final BootstrapAccess access;

    /** The private directory of the server's socket, while the temporary rules are in force. */
    private volatile @Nullable ServerHome home;

    public CustomBootstrap(ServerSetup installation, ServerStarter starter, ServerStopper stopper) {
        this.installation = installation;
        this.access = new BootstrapAccess(installation);
        this.starter = starter;
        this.stopper = stopper;
    }

    /** Notes what the command has made. */
    @FunctionalInterface
    interface Made {
        void note() throws IOException;
    }

    OperationResult run(BootstrapConfig bootstrap, Cancellation cancellation, Made made)
            throws IOException, InterruptedException {
        Map<String, Object> options = bootstrap.customMethod();
        if (!(options.get("command") instanceof String command)) {
            return new OperationResult.Failed(
                    "bootstrap." + bootstrap.method() + " has no command: add one");
        }
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(words(command, options))
                                .within(Bootstrapper.SCRIPT_LIMIT)
                                .cancelledBy(cancellation));
        made.note();
        if (cancellation.cancelled()) {
            return new OperationResult.Cancelled();
        }
        if (!run.succeeded()) {
            return new OperationResult.Failed(
                    "bootstrap method " + bootstrap.method() + " failed: " + run.summary());
        }
        Path dataDir = installation.dataDir();
        if (!ControlFile.exists(dataDir)) {
            return new OperationResult.Failed(
                    "bootstrap method "
                            + bootstrap.method()
                            + " left no data directory in "
                            + dataDir);
        }
        return start(bootstrap.method(), role(options), cancellation);
    }

    /** Starts the data that a method has made, without clients and without archiving. */
    OperationResult start(String method, Role role, Cancellation cancellation)
            throws IOException, InterruptedException {
        Path dataDir = installation.dataDir();
        Files.deleteIfExists(dataDir.resolve("promote"));
        ConfigBackups.restore(installation.config());
        if (!access.hasSuccessor()) {
            return new OperationResult.Failed(
                    "bootstrap method "
                            + method
                            + " left no pg_hba.conf in "
                            + dataDir
                            + ", and there is no other: set postgresql.pg_hba");
        }
        access.restrict();
        removeHome();
        ServerHome socket = ServerHome.create("kumki-bootstrap");
        home = socket;
        List<String> arguments = new ArrayList<>(HeldArchive.arguments(installation.major()));
        arguments.add("--unix_socket_directories=" + socket.path());
        return starter.start(role, arguments, Bootstrapper.SCRIPT_LIMIT, cancellation).result();
    }

    private void removeHome() throws IOException {
        ServerHome last = home;
        if (last != null) {
            last.close();
            home = null;
        }
    }

    private List<String> words(String command, Map<String, Object> options) {
        List<String> words = new ArrayList<>(ShellWords.split(command));
        if (!PostgresConfig.truth(options, "no_params")) {
            words.add("--scope=" + installation.config().clusterName());
            words.add("--datadir=" + installation.dataDir());
        }
        options.forEach((key, value) -> {
            if (!NOT_PASSED.contains(key)) {
                words.add("--" + key + "=" + value);
            }
        });
        return words;
    }

    private Role role(Map<String, Object> options) {
        if (options.get("recovery_conf") instanceof Map<?, ?> recovery) {
            return new Role.Recovery(RecoverySettings.ofBackup(recovery, installation.major()));
        }
        return PostgresConfig.truth(options, "keep_existing_recovery_conf")
                ? new Role.Unchanged()
                : new Role.Primary();
    }

    /**
     * Cleans up after a failed bootstrap, before its data directory is set aside. The server must
     * be stopped.
     */
    void discard() throws IOException {
        access.putBack();
        removeHome();
    }

    /**
     * Restores {@code pg_hba.conf}, removes the recovery settings and enables archiving. Does
     * nothing after an initdb whose server has no {@code temporaryArguments}.
     *
     * <p>The server restarts, because it ran with a temporary {@code pg_hba.conf} and without
     * {@code hot_standby}. Otherwise it would be left with an unexpected pending restart.
     */
    OperationResult finish(List<String> temporaryArguments, Cancellation cancellation)
            throws IOException, InterruptedException {
        boolean custom = BootstrapAccess.runs(installation.dataDir());
        if (!custom && temporaryArguments.isEmpty()) {
            return new OperationResult.Done("roles created");
        }
        Duration limit = installation.config().pgCtlTimeout();
        OperationResult stopped =
                stopper.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE);
        if (!stopped.done()) {
            return stopped;
        }
        if (custom) {
            access.putBack();
            removeHome();
        }
        return starter.start(new Role.Primary(), List.of(), limit, cancellation).result();
    }
}
