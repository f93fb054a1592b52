package io.kumki.agent.postgres.isolated;

import io.kumki.agent.config.ShellQuotes;
import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgBackRestOptions;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.settings.DataNeeds;
import io.kumki.agent.postgres.settings.ServerParameters;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server that has no effect outside its directory. No client can reach it, and it archives
 * nothing. It runs no subscription, background worker or event trigger. Calls block.
 *
 * <p>Otherwise it has the {@link MemberConfiguration}, so it starts where the real server would.
 * Further settings are given as {@code name=value}, or as a switch such as {@code -b}. They
 * override the isolation and that configuration.
 *
 * @param configuredIn the data directory whose configuration files the real server will get
 * @param environment further variables of its processes
 */
public record IsolatedServer(
        ServerSetup installation,
        Path data,
        ServerHome home,
        Path configuredIn,
        Map<String, String> environment) {
    private static final Duration LIMIT = Duration.ofDays(3);
    private static final Duration STOP_LIMIT = Duration.ofHours(1);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final int FAST_SHUTDOWN = 2;
    private static final int MOST_ERRORS = 5;
    private static final Pattern LAST_COMMIT =
            Pattern.compile("last completed transaction was at log time (.*)");
    private static final Pattern TELLING =
            Pattern.compile(
                    "FATAL|PANIC|ERROR|terminated by|unrecognized configuration|could not open configuration|invalid value for|syntax error in|"
                            + LAST_COMMIT.pattern());

    /** With an empty {@code archive_command}, WAL waits until the data is in use. */
    private static final List<String> ISOLATION =
            List.of(
                    "listen_addresses=",
                    "ssl=off",
                    "ident_file=/dev/null",
                    "archive_command=",
                    "synchronous_standby_names=",
                    "max_worker_processes=0",
                    "max_logical_replication_workers=0",
                    "autovacuum=off",
                    "shared_buffers=64MB",
                    "huge_pages=off",
                    "logging_collector=off",
                    "log_destination=stderr",
                    "log_statement=none",
                    "log_min_duration_statement=-1",
                    "log_min_messages=warning",
                    "log_line_prefix=",
                    "lc_messages=C");

    /** The member's files may still have the target of an earlier recovery. */
    private static final List<String> RECOVERY =
            List.of(
                    "recovery_target=",
                    "recovery_target_lsn=",
                    "recovery_target_name=",
                    "recovery_target_time=",
                    "recovery_target_xid=",
                    "recovery_target_inclusive=on",
                    "hot_standby=off",
                    "archive_mode=on",
                    "archive_cleanup_command=",
                    "recovery_end_command=",
                    "recovery_min_apply_delay=0",
                    "recovery_target_action=promote",
                    "citus.enable_ddl_propagation=off",
                    "shared_buffers=128MB",
                    "log_timezone=UTC",
                    "restart_after_crash=off");

    /** Work on the running server, which {@link ServerHome#target} reaches. */
    @FunctionalInterface
    public interface Work {
        void run() throws IOException, SQLException;
    }

    /** Starts a primary, and stops it cleanly, also if the work fails. */
    public void visit(List<String> settings, Cancellation cancellation, Work work)
            throws IOException, SQLException {
        ProgramRun start = start(settings, cancellation);
        if (!start.succeeded()) {
            throw new IOException(
                    "PostgreSQL "
                            + DataDirectories.major(data)
                            + " doesn't start with this member's configuration: "
                            + (Files.exists(home.log())
                                    ? ForeignText.read(home.log()).strip()
                                    : start.summary()));
        }
        try {
            work.run();
        } finally {
            stop(installation, data, "fast");
        }
    }

    /**
     * Replays WAL, begins a new timeline, does the work, and stops cleanly.
     *
     * @return the time of the last commit that was replayed, if there was one
     */
    public Optional<String> recover(List<String> settings, Cancellation cancellation, Work work)
            throws IOException, SQLException, InterruptedException {
        AtomicFiles.replace(data.resolve("recovery.signal"), "", AtomicFiles.Access.in(data));
        Files.deleteIfExists(data.resolve("standby.signal"));
        try {
            replay(settings, cancellation);
            work.run();
            stop(installation, data, "fast");
        } finally {
            stopLeftover(installation, data);
        }
        if (ControlFile.read(installation.programs(), data).state()
                != LocalServer.ClusterState.SHUT_DOWN) {
            throw new IOException("the recovered server didn't stop cleanly: " + errors());
        }
        try (Stream<String> lines = Files.lines(home.log(), StandardCharsets.ISO_8859_1)) {
            return lines.map(LAST_COMMIT::matcher)
                    .filter(Matcher::find)
                    .map(line -> line.group(1))
                    .findFirst();
        }
    }

    /**
     * The WAL may hold more prepared transactions than the member's limit allows. The control file
     * has their limit as far as the replay has come, so a replay that fails may continue with that.
     */
    private void replay(List<String> settings, Cancellation cancellation)
            throws IOException, InterruptedException {
        long configured =
                LenientValues.integer(installation.parameters().get("max_prepared_transactions"))
                        .orElse(0);
        while (true) {
            long limit = Math.max(configured, preparedLimit());
            List<String> all = new ArrayList<>(RECOVERY);
            all.add("max_prepared_transactions=" + limit);
            all.addAll(settings);
            ProgramRun start = start(all, cancellation);
            if (Files.notExists(home.log())) {
                throw new IOException("the replay of WAL didn't begin: " + start.summary());
            }
            if (isPromoted(cancellation)) {
                return;
            }
            if (preparedLimit() <= limit) {
                throw new IOException("the replay of WAL failed: " + errors());
            }
        }
    }

    /**
     * Begins a start with the settings of a replay, on a copy of the member's control file. From
     * PostgreSQL 15 on, that also loads the libraries and compares the settings with that file.
     *
     * @return why a restore couldn't start its server
     */
    public static Optional<String> tryReplay(ServerSetup installation) throws IOException {
        try (ServerHome home = ServerHome.create("kumki-trial")) {
            Path live = installation.dataDir();
            Path data = home.path().resolve("data");
            // an extension may create a directory in base
            for (String directory : List.of("global", "base")) {
                Files.createDirectories(data.resolve(directory), AtomicFiles.PRIVATE_DIRECTORY);
            }
            for (String file : List.of("PG_VERSION", "global/pg_control")) {
                Files.copy(live.resolve(file), data.resolve(file));
            }
            // the server computes the first of these just before it would create its memory
            String asked = installation.major() >= 15 ? "shared_memory_size" : "shared_buffers";
            IsolatedServer server = new IsolatedServer(installation, data, home, live, Map.of());
            ProgramRun run =
                    Programs.run(
                            installation
                                    .programs()
                                    .callInOwnLocale("postgres", "-C", asked, "-D", data.toString())
                                    .plus(server.arguments(RECOVERY)));
            return Optional.of(run.summary()).filter(_ -> !run.succeeded());
        }
    }

    private long preparedLimit() throws IOException {
        return ControlFile.read(installation.programs(), data).number("max_prepared_xacts setting");
    }

    /** The server's options for a shell, without its port and socket. */
    public String options(List<String> settings) throws IOException {
        return arguments(settings).stream()
                .map(ShellQuotes::added)
                .collect(Collectors.joining(" "));
    }

    private List<String> arguments(List<String> settings) throws IOException {
        int major = DataDirectories.major(data);
        SortedMap<String, String> parameters = installation.parameters();
        parameters.keySet().removeAll(List.of("listen_addresses", "port", "cluster_name"));
        List<String> all = new ArrayList<>(ISOLATION);
        all.add("config_file=" + configFile());
        all.add("hba_file=" + home.write("hba", "local all all trust\n"));
        all.add("external_pid_file=" + home.path().resolve("pid"));
        all.add(major >= 15 ? "archive_library=" : "stats_temp_directory=pg_stat_tmp");
        if (major >= 17) {
            // a login trigger could write to a table whose file is linked
            all.addAll(
                    List.of(
                            "event_triggers=off",
                            "synchronized_standby_slots=",
                            "max_slot_wal_keep_size=-1"));
        }
        all.addAll(settings);
        List<String> arguments = new ArrayList<>(ServerParameters.commandLine(parameters));
        all.forEach(word -> arguments.add(word.startsWith("-") ? word : "--" + word));
        arguments.addAll(DataNeeds.raised(installation.programs(), data, arguments));
        return arguments;
    }

    /** Writes the configuration, which has none of the isolation. */
    public Path configFile() throws IOException {
        return home.write(
                DataDirectories.major(data) + ".conf",
                new MemberConfiguration(installation, configuredIn).text()
                        + GeneratedConf.lines(
                                new TreeMap<>(Map.of("data_directory", data.toString()))));
    }

    /** Ends a recovery that has failed, or that a killed agent left running. */
    public static void stopLeftover(ServerSetup installation, Path data) throws IOException {
        try {
            if (PostmasterPid.runsIn(data)) {
                stop(installation, data, "immediate");
            }
        } catch (IOException e) {
            // it may have ended by itself meanwhile
            if (PostmasterPid.runsIn(data)) {
                throw e;
            }
        }
        // after a restart of the machine, another process may have the ID in this file
        Files.deleteIfExists(data.resolve("postmaster.pid"));
    }

    /** Begins a clean stop, and doesn't wait. */
    public static void askToStop(ProcessIdentity postmaster) throws IOException {
        try {
            SystemCalls.kill(postmaster.pid(), FAST_SHUTDOWN);
        } catch (SystemCallException e) {
            if (postmaster.alive()) {
                throw e;
            }
        }
    }

    private ProgramRun start(List<String> settings, Cancellation cancellation) throws IOException {
        Files.deleteIfExists(home.log());
        PgPrograms programs = installation.programs();
        ProgramCall call =
                programs.callInOwnLocale(
                        "pg_ctl",
                        "start",
                        "--pgdata=" + data,
                        "-p",
                        programs.path("postgres"),
                        "--timeout=" + LIMIT.toSeconds(),
                        "--log=" + home.log(),
                        "--options="
                                + options(settings)
                                + " --data_directory="
                                + ShellQuotes.added(data.toString())
                                + " -p "
                                + ServerHome.PORT
                                + " -k "
                                + ShellQuotes.added(home.path().toString()));
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            call = call.with(variable.getKey(), variable.getValue());
        }
        return Programs.run(PgBackRestOptions.fixed(call).within(LIMIT).cancelledBy(cancellation));
    }

    /** Waits until the server has ended or is ready, which it only is after its promotion. */
    private boolean isPromoted(Cancellation cancellation) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(LIMIT);
        while (PostmasterPid.read(data).filter(PostmasterPid::ready).isEmpty()) {
            if (cancellation.cancelled() || deadline.passed()) {
                throw new IOException("the replay of WAL was cancelled");
            }
            if (!PostmasterPid.runsIn(data)) {
                return false;
            }
            deadline.pause(STEP);
        }
        return true;
    }

    private static void stop(ServerSetup installation, Path data, String mode) throws IOException {
        ProgramRun run =
                Programs.run(
                        installation
                                .programs()
                                .call(
                                        "pg_ctl",
                                        "stop",
                                        "--pgdata=" + data,
                                        "--mode=" + mode,
                                        "--timeout=" + STOP_LIMIT.toSeconds())
                                .within(LIMIT));
        if (!run.succeeded()) {
            throw new IOException("can't stop the server in " + data + ": " + run.summary());
        }
    }

    private String errors() throws IOException {
        try (Stream<String> lines = Files.lines(home.log(), StandardCharsets.ISO_8859_1)) {
            return lines.filter(TELLING.asPredicate())
                    .limit(MOST_ERRORS)
                    .collect(Collectors.joining("; "));
        }
    }
}
