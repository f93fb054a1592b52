package io.kumki.agent.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.ShellQuotes;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.ForeignText;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.data.DataRemoval;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.Installation;
import io.kumki.agent.postgres.settings.ServerParameters;
import io.kumki.agent.postgres.sql.PgConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs PostgreSQL's programs for an upgrade. Its servers have the member's configuration, but no
 * client reaches them, and they archive nothing. Calls block.
 */
public final class Sandbox implements AutoCloseable {
    /** Only part of a socket's name. */
    static final int PORT = 50432;

    private static final Duration LIMIT = Duration.ofDays(1);

    /** With an empty {@code archive_command}, WAL waits until the data is in use. */
    private static final List<String> ISOLATION =
            List.of(
                    "listen_addresses=",
                    "ssl=off",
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
                    "lc_messages=C");

    private static final String SESSION =
            "-c default_transaction_read_only=off -c statement_timeout=0 -c lock_timeout=0";
    private final PostgresConfig config;
    private final UpgradeShelf shelf;
    private final String superuser;
    private final Cancellation cancellation;

    /** Private to this user, and short enough for the path of a socket. */
    private final Path home;

    private final Map<Integer, Installation> installations = new HashMap<>();

    public Sandbox(
            PostgresConfig config, UpgradeShelf shelf, String superuser, Cancellation cancellation)
            throws IOException {
        this.config = config;
        this.shelf = shelf;
        this.superuser = superuser;
        this.cancellation = cancellation;
        // a container may have a read-only root
        Path usual = Path.of(System.getProperty("java.io.tmpdir"));
        this.home =
                Files.createTempDirectory(
                        Files.isWritable(usual) ? usual : Path.of("/dev/shm"),
                        PostmasterPid.UPGRADE_SOCKETS);
        Files.writeString(home.resolve("hba"), "local all all trust\n");
    }

    /** Work on a running server. */
    @FunctionalInterface
    public interface Visitor {
        void visit(Queries server) throws IOException, SQLException;
    }

    Installation of(int major) {
        return installations.computeIfAbsent(major, _ -> new Installation(config, major));
    }

    Path home() {
        return home;
    }

    /** Creates an empty cluster that is like the old one. */
    public void initdb(OldCluster like, int major, Path data) throws IOException {
        run(
                "initdb",
                call(major, "initdb", "--pgdata=" + data, "--no-sync", "--auth=reject")
                        .plus(like.initdbOptions(major)));
    }

    /** Writes all files of a stopped cluster to disk. */
    public void sync(Path data) throws IOException {
        int major = DataDirectories.major(data);
        // one flush for each of a thousand files takes seconds
        run(
                "initdb --sync-only",
                call(major, "initdb", "--sync-only", "--pgdata=" + data)
                        .plus(major >= 17 ? List.of("--sync-method=syncfs") : List.of()));
    }

    /** Starts a server with these further options, and stops it cleanly after the visit. */
    public void visit(Path data, List<String> more, Visitor visitor)
            throws IOException, SQLException {
        int major = DataDirectories.major(data);
        Path log = home.resolve("log");
        Files.deleteIfExists(log);
        ProgramCall control =
                call(major, "pg_ctl", "--pgdata=" + data, "--timeout=" + LIMIT.toSeconds());
        ProgramRun start =
                Programs.run(
                        control.plus(
                                List.of(
                                        "start",
                                        "--log=" + log,
                                        "--options="
                                                + options(data)
                                                + " -p "
                                                + PORT
                                                + " -k "
                                                + home
                                                + " "
                                                + more.stream()
                                                        .map(ShellQuotes::added)
                                                        .collect(Collectors.joining(" ")))));
        if (!start.succeeded()) {
            throw new IOException(
                    "PostgreSQL "
                            + major
                            + " doesn't start with this member's configuration: "
                            + (Files.exists(log)
                                    ? ForeignText.read(log).strip()
                                    : start.summary()));
        }
        try {
            visitor.visit(
                    new Queries(
                            PgConnections.Target.of(
                                    home.toString(),
                                    PORT,
                                    "template1",
                                    new PostgresConfig.Credentials(
                                            Optional.of(superuser),
                                            Optional.empty(),
                                            new TreeMap<>()),
                                    "upgrade")));
        } finally {
            run(
                    "pg_ctl stop",
                    control.plus(List.of("stop", "--mode=fast")).cancelledBy(new Cancellation()));
        }
    }

    /** The value that a stopped cluster would start with outside the sandbox. */
    String configured(Path data, String name) throws IOException {
        int major = DataDirectories.major(data);
        return run(
                        "postgres -C " + name,
                        call(
                                major,
                                "postgres",
                                "-C",
                                name,
                                "-D",
                                data.toString(),
                                "--config_file=" + configFile(data)))
                .stdout()
                .strip();
    }

    private Path configFile(Path data) throws IOException {
        int major = DataDirectories.major(data);
        SortedMap<String, String> parameters = of(major).parameters();
        parameters.keySet().removeAll(List.of("listen_addresses", "port", "cluster_name"));
        parameters.put("data_directory", data.toString());
        // the volume of another image still has its original file
        Path original = of(major).confFile();
        boolean foreign = Files.exists(original) && !GeneratedConf.isGenerated(original);
        String text =
                new ConfigFiles(of(major))
                                .include()
                                .map(name -> include(config.files().configDir().resolve(name)))
                                .orElse(foreign ? include(original) : "")
                        + GeneratedConf.lines(parameters)
                        + include(shelf.live().resolve("postgresql.auto.conf"));
        return Files.writeString(home.resolve(major + ".conf"), text);
    }

    /**
     * The options of a server on that directory, for a shell. They override {@code ALTER SYSTEM}.
     */
    String options(Path data) throws IOException {
        int major = DataDirectories.major(data);
        SortedMap<String, String> parameters = of(major).parameters();
        parameters.keySet().removeAll(List.of("listen_addresses", "port", "cluster_name"));
        List<String> settings = new ArrayList<>(ISOLATION);
        settings.addAll(
                List.of(
                        "config_file=" + configFile(data),
                        "hba_file=" + home.resolve("hba"),
                        "ident_file=/dev/null",
                        "external_pid_file=" + home.resolve("pid"),
                        major >= 15 ? "archive_library=" : "stats_temp_directory=pg_stat_tmp"));
        if (major >= 17) {
            // a login trigger could write to a table whose file is linked
            settings.addAll(
                    List.of(
                            "event_triggers=off",
                            "synchronized_standby_slots=",
                            "max_slot_wal_keep_size=-1"));
        }
        if (!data.equals(shelf.live())) {
            settings.addAll(List.of("archive_mode=off", "fsync=off"));
        }
        return Stream.concat(
                        ServerParameters.commandLine(parameters).stream(),
                        settings.stream().map(setting -> "--" + setting))
                .collect(Collectors.joining(" "));
    }

    private static String include(Path file) {
        return "include_if_exists " + GeneratedConf.quoted(file.toAbsolutePath().toString()) + "\n";
    }

    /** A program of that version. As a client, it connects to the server that this sandbox runs. */
    ProgramCall call(int major, String program, String... arguments) {
        return of(major)
                .programs()
                .call(program, arguments)
                .with(Leftovers.VARIABLE, shelf.shelf().toString())
                .with("PGHOST", home.toString())
                .with("PGPORT", Integer.toString(PORT))
                .with("PGUSER", superuser)
                .with("PGOPTIONS", SESSION)
                .in(shelf.shelf())
                .within(LIMIT)
                .cancelledBy(cancellation);
    }

    static ProgramRun run(String name, ProgramCall call) throws IOException {
        ProgramRun run = Programs.run(call);
        if (!run.succeeded()) {
            throw new IOException(name + " failed: " + run.summary());
        }
        return run;
    }

    @Override
    public void close() throws IOException {
        DataRemoval.deleteTree(home);
    }
}
