package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.compare.DivergenceCheck;
import io.kumki.agent.postgres.rejoin.copy.Clone;
import io.kumki.agent.postgres.rejoin.rewind.Rewind;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.FreePort;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A PostgreSQL on loopback whose users need their passwords; stopped when closed. */
public final class TestServer implements AutoCloseable {

    public static final String PASSWORD = "not:so\\secret";

    public final Path dataDir;
    public final int port;
    private final String host;
    private final Path base;
    private Path configDir;
    private final SortedMap<String, Object> basebackup =
            new TreeMap<>(Map.of("checkpoint", "fast"));
    private final SortedMap<String, String> programs = new TreeMap<>();

    private final SortedMap<String, Object> methodOptions = new TreeMap<>();
    private final SortedMap<String, String> recoveryConf = new TreeMap<>();
    private List<String> rewindOptions = List.of();
    private Credentials rewind = credentials("postgres");
    private List<String> methods = List.of("basebackup");

    private TestServer(Path base, String name, String host, int port) {
        this.base = base;
        this.host = host;
        this.dataDir = base.resolve(name);
        this.configDir = dataDir;
        this.port = port;
    }

    public static TestServer at(Path base, String name) {
        return new TestServer(base, name, "127.0.0.1", FreePort.next());
    }

    /** At the same port of another address, as servers of one cluster usually are. */
    TestServer neighbour(String name) {
        return new TestServer(base, name, "127.0.0.2", port);
    }

    public static Optional<Path> binDir() throws IOException {
        Path root = Path.of("/usr/lib/postgresql");
        if (!Files.isDirectory(root)) {
            return Optional.empty();
        }
        try (Stream<Path> versions = Files.list(root)) {
            return versions.map(version -> version.resolve("bin"))
                    .filter(bin -> Files.exists(bin.resolve("postgres")))
                    .max(Path::compareTo);
        }
    }

    public TestServer configuredIn(Path directory) {
        configDir = directory;
        return this;
    }

    public void rewindAs(String user) {
        rewind = credentials(user);
    }

    public void rewindOptions(String... arguments) {
        rewindOptions = List.of(arguments);
    }

    public TestServer basebackupOption(String name, String value) {
        basebackup.put(name, value);
        return this;
    }

    /** Only configured: a primary's files don't have it. */
    public void restoreCommand(String command) {
        recoveryConf.put("restore_command", command);
    }

    public void replicaMethods(List<String> names) {
        methods = names;
    }

    public void replicaMethod(String name, SortedMap<String, Object> options) {
        methodOptions.put(name, options);
    }

    public void replaceProgram(String name, Path by) {
        programs.put(name, by.toString());
    }

    public PostgresConfig config() {
        Credentials superuser = credentials("postgres");
        return new PostgresConfig(
                "demo",
                "pg-" + dataDir.getFileName(),
                new PostgresConfig.Listen(host, port, host, port, Optional.empty(), "postgres"),
                new PostgresConfig.Files(
                        dataDir,
                        configDir,
                        bin(),
                        programs,
                        "postgresql",
                        Optional.empty(),
                        pgpass()),
                superuser,
                credentials("replicator"),
                rewind,
                Collections.emptySortedMap(),
                List.of(),
                List.of(),
                recoveryConf,
                true,
                new PostgresConfig.Rejoin(true, rewindOptions, false, false, true),
                methods,
                options(),
                new PostgresConfig.Scripts(
                        Collections.emptySortedMap(), Optional.empty(), Optional.empty()),
                Duration.ofSeconds(20),
                new PostgresConfig.Sockets(false, false, Optional.empty(), false),
                Map.of(),
                PostgresConfig.StandbySlots.NEVER,
                Map.of());
    }

    private SortedMap<String, Object> options() {
        SortedMap<String, Object> options = new TreeMap<>(methodOptions);
        options.put("basebackup", basebackup);
        return options;
    }

    private static Optional<Path> bin() {
        try {
            return binDir();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private Path pgpass() {
        return base.resolve("pgpass-" + dataDir.getFileName());
    }

    private static Credentials credentials(String user) {
        return new Credentials(
                Optional.of(user), Optional.of(PASSWORD), Collections.emptySortedMap());
    }

    public PgPrograms programs() {
        return new PgPrograms(() -> config().files());
    }

    public Upstream asUpstream() {
        return new Upstream(Optional.empty(), host, port, "postgres", Optional.empty());
    }

    public Clone cloning() {

        return new Clone(
                this::config, Optional::empty, programs(), line -> List.of(line.split(" ", -1)));
    }

    public DivergenceCheck check() {
        return new DivergenceCheck(this::config, programs(), this::postmaster);
    }

    public Rewind rewind() {
        return new Rewind(
                this::config,
                programs(),
                () -> {
                    stop("fast");
                    return new OperationResult.Done("stopped");
                });
    }

    private Postmaster postmaster() {
        return Files.exists(dataDir.resolve("postmaster.pid"))
                ? Postmaster.RUNNING
                : Postmaster.STOPPED;
    }

    public ControlFile control() throws IOException {
        return ControlFile.read(programs(), dataDir);
    }

    /** A new primary with the replication role, and with defaults that users may have. */
    public TestServer create(String... initdbOptions) throws IOException, SQLException {
        Path password = base.resolve("initial-password");
        Files.writeString(password, PASSWORD);
        must(
                programs()
                        .call(
                                InstalledPostgres.INITDB,
                                "--pgdata=" + dataDir,
                                "-A",
                                "scram-sha-256",
                                "-U",
                                "postgres",
                                "--no-sync",
                                "--pwfile=" + password)
                        .plus(List.of(initdbOptions)));
        append(
                """
                unix_socket_directories = ''
                fsync = off
                wal_log_hints = on
                shared_buffers = '8MB'
                max_wal_size = '64MB'
                wal_keep_size = '64MB'
                shared_preload_libraries = 'pg_stat_statements'
                default_transaction_isolation = 'serializable'
                default_transaction_read_only = on
                """);
        start();
        sql("CREATE ROLE replicator LOGIN REPLICATION PASSWORD '" + PASSWORD + "'");
        return this;
    }

    public void append(String lines) throws IOException {
        Files.writeString(
                dataDir.resolve("postgresql.conf"),
                lines,
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** Makes the next start one of a standby. */
    public TestServer follow(TestServer primary) throws IOException {
        Files.writeString(dataDir.resolve("standby.signal"), "");
        append(
                "primary_conninfo = 'host=127.0.0.1 port="
                        + primary.port
                        + " user=replicator password="
                        + PASSWORD.replace("\\", "\\\\\\\\")
                        + " application_name="
                        + dataDir.getFileName()
                        + "'\n");
        return this;
    }

    public TestServer start() {
        must(
                programs()
                        .call(
                                "pg_ctl",
                                "-D",
                                dataDir.toString(),
                                "-l",
                                dataDir + ".log",
                                "-w",
                                "-t",
                                "40",
                                "-o",
                                "-h " + host + " -p " + port,
                                "start"));
        return this;
    }

    public void stop(String mode) {
        if (postmaster() == Postmaster.RUNNING) {
            must(
                    programs()
                            .call(
                                    "pg_ctl",
                                    "-D",
                                    dataDir.toString(),
                                    "-m",
                                    mode,
                                    "-w",
                                    "-t",
                                    "40",
                                    "stop"));
        }
    }

    public void promote() {
        must(programs().call("pg_ctl", "-D", dataDir.toString(), "-w", "-t", "40", "promote"));
    }

    /** The postmaster's process, from its own file. */
    public ProcessHandle process() throws IOException {
        String pid = Files.readAllLines(dataDir.resolve("postmaster.pid")).getFirst().strip();
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    private static void must(io.kumki.agent.postgres.programs.ProgramCall call) {
        ProgramRun run = Programs.run(call);
        if (!run.succeeded()) {
            throw new AssertionError(call.command() + ": " + run.summary());
        }
    }

    public void sql(String statement) throws SQLException {
        try (Connection connection = connect();
                var prepared = connection.createStatement()) {
            prepared.execute(statement);
        }
    }

    public String ask(String query) throws SQLException {
        try (Connection connection = connect()) {
            var rows = Sql.textRows(connection, query);
            return rows.isEmpty() ? "" : rows.getFirst().getFirst().orElse("");
        }
    }

    private Connection connect() throws SQLException {
        return PgConnections.open(Target.local(config(), "test"), Duration.ofSeconds(10));
    }

    @Override
    public void close() {
        stop("immediate");
    }
}
