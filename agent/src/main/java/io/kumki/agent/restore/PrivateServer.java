package io.kumki.agent.restore;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.ha.model.LocalServer;
import io.kumki.agent.postgres.files.AtomicFiles;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.data.DataRemoval;
import io.kumki.agent.postgres.settings.Installation;
import io.kumki.agent.postgres.settings.ServerParameters;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server that recovers data on the shelf and begins a new timeline there. No client can reach it.
 * It archives nothing and runs no background worker, so it has no effect outside its directory.
 * Calls block.
 */
final class PrivateServer {

    private static final Duration LIMIT = Duration.ofDays(3);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final Duration STATEMENT_LIMIT = Duration.ofMinutes(1);
    private static final Pattern LAST_COMMIT =
            Pattern.compile("last completed transaction was at log time (.*)");

    /** With an empty {@code archive_command}, WAL waits until the data is in use. */
    private static final List<String> ISOLATION =
            List.of(
                    "listen_addresses=",
                    "ssl=off",
                    "hot_standby=off",
                    "archive_mode=on",
                    "archive_command=",
                    "archive_cleanup_command=",
                    "recovery_end_command=",
                    "recovery_min_apply_delay=0",
                    "recovery_target_action=promote",
                    "synchronous_standby_names=",
                    "max_worker_processes=0",
                    "max_logical_replication_workers=0",
                    "autovacuum=off",
                    "citus.enable_ddl_propagation=off",
                    "shared_buffers=128MB",
                    "huge_pages=off",
                    "logging_collector=off",
                    "log_destination=stderr",
                    "log_min_messages=warning",
                    "log_line_prefix=",
                    "log_timezone=UTC",
                    "lc_messages=C",
                    "restart_after_crash=off");

    private final Installation installation;
    private final Path data;

    PrivateServer(PostgresConfig postgres, Path data) {
        this.installation = new Installation(postgres);
        this.data = data;
    }

    /** Work on the promoted server. */
    @FunctionalInterface
    interface Visitor {
        void visit(PgConnections.Target server) throws SQLException;
    }

    /**
     * Replays WAL, promotes the server, sets the configured passwords and stops it cleanly.
     *
     * @param recovery parameters as {@code name=value}
     * @return the time of the last commit that was replayed, if there was one
     */
    Optional<String> promote(List<String> recovery, Visitor visitor, Cancellation cancellation)
            throws IOException, SQLException, InterruptedException {
        AtomicFiles.replace(data.resolve("recovery.signal"), "", AtomicFiles.Access.in(data));
        Files.deleteIfExists(data.resolve("standby.signal"));
        // private to this user, and short enough for the path of a socket
        Path home = Files.createTempDirectory("kumki-restore");
        Path log = home.resolve("log");
        try {
            Process server =
                    Programs.builder(command(home, recovery))
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
            try {
                cancellation.onCancel(server::destroy);
                awaitPromotion(server, log, cancellation);
                setPasswords(target(home));
                visitor.visit(target(home));
                stop("fast");
                server.waitFor(STATEMENT_LIMIT);
            } finally {
                server.descendants().forEach(ProcessHandle::destroyForcibly);
                server.destroyForcibly().waitFor(STATEMENT_LIMIT);
            }
            if (control().state() != LocalServer.ClusterState.SHUT_DOWN) {
                throw new IOException("the recovered server didn't stop cleanly: " + errors(log));
            }
            try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
                return lines.map(LAST_COMMIT::matcher)
                        .filter(Matcher::find)
                        .map(line -> line.group(1))
                        .findFirst();
            }
        } finally {
            DataRemoval.deleteTree(home);
        }
    }

    ControlFile control() throws IOException {
        return ControlFile.read(installation.programs(), data);
    }

    /** Stops a server that a killed agent left running. */
    void stopLeftover() throws IOException {
        if (PostmasterPid.runsIn(data)) {
            stop("immediate");
        }
        // after a restart of the machine, another process may have the ID in this file
        Files.deleteIfExists(data.resolve("postmaster.pid"));
    }

    private ProgramCall command(Path home, List<String> recovery) throws IOException {
        SortedMap<String, String> parameters = installation.parameters();
        // the command line overrides postgresql.auto.conf too
        List<String> settings = new ArrayList<>(ISOLATION);
        settings.addAll(recovery);
        settings.addAll(
                List.of(
                        "config_file="
                                + Files.writeString(
                                        home.resolve("postgresql.conf"),
                                        GeneratedConf.lines(parameters)),
                        "hba_file="
                                + Files.writeString(
                                        home.resolve("pg_hba.conf"), "local all all trust\n"),
                        "ident_file=" + Files.writeString(home.resolve("pg_ident.conf"), ""),
                        "external_pid_file=" + home.resolve("pid"),
                        "unix_socket_directories=" + home));
        settings.add(
                DataDirectories.major(data) >= 15
                        ? "archive_library="
                        : "stats_temp_directory=pg_stat_tmp");
        return installation
                .programs()
                .callInOwnLocale("postgres")
                .plus(DataDirectories.options(data))
                .plus(ServerParameters.commandLine(parameters))
                .plus(settings.stream().map(setting -> "--" + setting).toList());
    }

    /** Without {@code hot_standby}, the server is ready only after its promotion. */
    private void awaitPromotion(Process server, Path log, Cancellation cancellation)
            throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(LIMIT);
        while (PostmasterPid.read(data).filter(PostmasterPid::ready).isEmpty()) {
            if (cancellation.cancelled() || deadline.passed()) {
                throw new IOException("the replay of WAL was cancelled");
            }
            if (server.waitFor(STEP)) {
                throw new IOException("the replay of WAL failed: " + errors(log));
            }
        }
    }

    /** A password that was changed after the target would lock out the agents and the standbys. */
    private void setPasswords(PgConnections.Target target) throws SQLException {
        PostgresConfig config = installation.config();
        try (Connection connection = PgConnections.openPatiently(target, STATEMENT_LIMIT)) {
            ConfiguredRoles.repair(
                    connection,
                    config,
                    List.of(config.superuser(), config.replication(), config.rewind()));
        }
    }

    private PgConnections.Target target(Path socket) {
        PostgresConfig config = installation.config();
        return PgConnections.Target.of(
                socket.toString(),
                config.listen().port(),
                config.listen().database(),
                new PostgresConfig.Credentials(
                        config.superuser().username(), Optional.empty(), new TreeMap<>()),
                "restore");
    }

    private void stop(String mode) throws IOException {
        ProgramRun run =
                Programs.run(
                        installation
                                .programs()
                                .call(
                                        "pg_ctl",
                                        "stop",
                                        "--pgdata=" + data,
                                        "--mode=" + mode,
                                        "--timeout=3600")
                                .within(LIMIT));
        if (!run.succeeded()) {
            throw new IOException("can't stop the server in " + data + ": " + run.summary());
        }
    }

    private static String errors(Path log) throws IOException {
        Pattern telling =
                Pattern.compile("FATAL|PANIC|ERROR|terminated by|" + LAST_COMMIT.pattern());
        try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
            return lines.filter(telling.asPredicate()).limit(5).collect(Collectors.joining("; "));
        }
    }
}
