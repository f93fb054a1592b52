package io.kumki.agent.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** One node of a test cluster: a real agent as a process of its own, with its server. */
final class TestNode {

    static final String PASSWORD = "test-Passw0rd";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();

    private static final ObjectMapper JSON = new ObjectMapper();

    final String name;
    private HttpClient http = HTTP;
    private String scheme = "http";
    final int restPort = FreePort.next();
    final int pgPort = FreePort.next();
    final Path dir;
    private final Path config;

    /** Added to the URL of the test's own connections. */
    String jdbcOptions = UserSettings.JDBC_OPTIONS;

    /** The superuser's, for the test's own connections. */
    String password = PASSWORD;

    private Process agent;
    private Path runtime;
    private Map<String, String> environment = Map.of();

    TestNode(String name, Path home) {
        this.name = name;
        this.dir = home.resolve(name);
        this.config = dir.resolve("node.yml");
        this.runtime = dir;
    }

    /** As if both agents ran on one machine. */
    void runtimeDirectory(Path shared) {
        runtime = shared;
    }

    /** Variables that its agent gets besides the inherited ones. */
    void environment(Map<String, String> variables) {
        environment = variables;
    }

    Path data() {
        return dir.resolve("data");
    }

    /** The data directory becomes a link to an empty directory beside it. */
    void linkData() {
        try {
            Files.createDirectories(dir);
            Files.createSymbolicLink(data(), Files.createDirectory(dir.resolve("disk")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Path config() {
        return config;
    }

    void writeConfig(String yaml) {
        try {
            Files.createDirectories(dir);
            Files.writeString(config, yaml);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Adds or replaces a key of the configuration file, such as {@code postgresql.data_dir}. It
     * fails if the section around the key doesn't exist.
     *
     * @param value is read as YAML
     */
    void set(String path, Object value) {
        edit(file -> file.set(path, value));
    }

    /** Makes several changes to the configuration file, or others than {@link #set} can. */
    void edit(UnaryOperator<YamlFile> change) {
        try {
            writeConfig(change.apply(new YamlFile(Files.readString(config))).text());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void start() {
        startFrom(Distribution.home(), BlockingCalls.options(blockingCalls()));
    }

    /** Where its agents record what blocks their event loop. */
    Path blockingCalls() {
        return dir.resolve("blocking-calls");
    }

    /** Starts the agent of a distribution, such as an earlier release. */
    void startFrom(Path distribution, String... javaOptions) {
        String options =
                "-Dkumki.runtime-directory=" + runtime + " " + String.join(" ", javaOptions);
        start(Tools.with(Distribution.launcher(distribution, "kumki", options), config.toString()));
    }

    /** Starts another program as this node's agent, such as a peer's daemon. */
    void start(List<String> command) {
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                            .directory(dir.toFile());
            if (Files.exists(config) && Files.readString(config).contains("bin_dir: ")) {
                builder.environment()
                        .put(
                                "KUMKI_POSTGRESQL_BIN_INITDB",
                                InstalledPostgres.INITDB_OF_ANY_VERSION);
            }
            builder.environment().putAll(environment);
            agent = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * PostgreSQL takes a killed server for a running one until the system has collected its
     * process. A test that starts a server by hand waits for that.
     */
    void awaitEndOfKilledServer() throws IOException {
        String pid = Files.readAllLines(data().resolve("postmaster.pid")).getFirst().strip();
        Await.until(
                "the end of process " + pid,
                Duration.ofSeconds(30),
                () -> Files.notExists(Path.of("/proc", pid)),
                this::logTail);
    }

    /** Runs pg_ctl on the data directory, as an operator would. */
    void pgCtl(String... arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                InstalledPostgres.BIN + "/pg_ctl",
                                "-D",
                                data().toString(),
                                "-l",
                                dir.resolve("by-hand.log").toString()));
        command.addAll(List.of(arguments));
        Tools.Result result = Tools.run(Duration.ofSeconds(60), command);
        if (result.exitCode() != 0) {
            throw new AssertionError(result.output());
        }
    }

    Path log() {
        return dir.resolve("agent.log");
    }

    boolean agentLives() {
        return agent != null && agent.isAlive();
    }

    int exitCode() {
        return agent.exitValue();
    }

    long agentPid() {
        return agent.pid();
    }

    /** SIGTERM, and the exit code. */
    int stop() {
        agent.destroy();
        try {
            long seconds = TimeLimit.scaled(Duration.ofSeconds(60)).toSeconds();
            if (!agent.waitFor(seconds, TimeUnit.SECONDS)) {
                throw new AssertionError(
                        "not within "
                                + seconds
                                + " s: the exit of "
                                + name
                                + " after SIGTERM\n"
                                + logTail());
            }
            return agent.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    void killAgent() {
        agent.destroyForcibly();
        try {
            agent.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    void killPostmaster() {
        postmaster().ifPresent(pid -> signal("KILL", pid));
    }

    /** As if the machine died: agent and server at once. */
    void killAll() {
        Optional<Long> pid = postmaster();
        agent.destroyForcibly();
        guard().ifPresent(value -> signal("KILL", value));
        pid.ifPresent(value -> signal("KILL", value));
        killAgent();
    }

    /** The next agent finds no notes of the one before it. */
    void forgetLeases() throws IOException {
        Files.delete(LiveFiles.named("leases", dir));
    }

    /** The process of the lease guard that last gave a sign of life. */
    Optional<Long> guard() {
        try (Stream<Path> files = Files.list(dir)) {
            for (Path directory : files.filter(Files::isDirectory).toList()) {
                Path sign = directory.resolve("guard");
                if (Files.isReadable(sign)) {
                    long pid = Long.parseLong(Files.readString(sign).strip().split(" +", 2)[0]);
                    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).map(_ -> pid);
                }
            }
            return Optional.empty();
        } catch (IOException | NumberFormatException _) {
            return Optional.empty();
        }
    }

    void freezeAgent() {
        signal("STOP", agent.pid());
    }

    void thawAgent() {
        signal("CONT", agent.pid());
    }

    /** All processes of the server stop where they are, as on a disk that doesn't answer. */
    void freezeServer() {
        long postmaster = postmaster().orElseThrow();
        signal("STOP", postmaster); // from now on it starts no others
        try (Stream<ProcessHandle> children =
                ProcessHandle.of(postmaster).orElseThrow().children()) {
            children.forEach(child -> signal("STOP", child.pid()));
        }
    }

    static void signal(String signal, long pid) {
        try {
            new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).start().waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The server's process, if it lives and works in this node's data directory. */
    Optional<Long> postmaster() {
        try {
            String line = Files.readAllLines(data().resolve("postmaster.pid")).getFirst();
            long pid = Long.parseLong(line.strip());
            Path cwd = Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd"));
            return cwd.equals(data().toRealPath()) ? Optional.of(pid) : Optional.empty();
        } catch (IOException | NumberFormatException | java.util.NoSuchElementException _) {
            return Optional.empty();
        }
    }

    /** Ends whatever still runs of this node. */
    void end() {
        if (agentLives()) {
            thawAgent();
            killAgent();
        }
        guard().ifPresent(pid -> signal("KILL", pid));
        postmaster().ifPresent(pid -> signal("QUIT", pid));
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
        while (postmaster().isPresent() && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
        postmaster().ifPresent(pid -> signal("KILL", pid));
    }

    // ---- REST
    // ----------------------------------------------------------------------------------------------------------

    /** From here on the REST API is asked over TLS, and shown a certificate. */
    void asksOverTls(SSLContext context) {
        scheme = "https";
        http =
                HttpClient.newBuilder()
                        .connectTimeout(Duration.ofSeconds(2))
                        .sslContext(context)
                        .build();
    }

    String url(String path) {
        return scheme + "://127.0.0.1:" + restPort + path;
    }

    /** Status code, 0 if nobody answers. */
    int status(String path) {
        return send("GET", path, "").map(HttpResponse::statusCode).orElse(0);
    }

    JsonNode json(String path) {
        return json(send("GET", path, ""));
    }

    /** An empty object unless the status is 200. */
    JsonNode jsonIfOk(String path) {
        return json(send("GET", path, "").filter(answer -> answer.statusCode() == 200));
    }

    private static JsonNode json(Optional<HttpResponse<String>> answer) {
        try {
            return JSON.readTree(answer.map(HttpResponse::body).orElse("{}"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Optional<HttpResponse<String>> send(String method, String path, String body) {
        try {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create(url(path))).timeout(Duration.ofSeconds(70));
            request.method(
                    method,
                    body.isEmpty()
                            ? HttpRequest.BodyPublishers.noBody()
                            : HttpRequest.BodyPublishers.ofString(body));
            return Optional.of(http.send(request.build(), HttpResponse.BodyHandlers.ofString()));
        } catch (IOException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /** How many the loop has had since its start. */
    long turns() {
        return send("GET", "/metrics", "")
                .orElseThrow()
                .body()
                .lines()
                .filter(line -> line.startsWith("kumki_loop_turns_total{"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' ') + 1)))
                .sum();
    }

    /** By the port: it is another one of the same host. */
    boolean streamsFrom(TestNode other) throws SQLException {
        return query("SELECT sender_port FROM pg_stat_wal_receiver WHERE status = 'streaming'")
                .equals(Integer.toString(other.pgPort));
    }

    /** Waits until this server has all that the primary has committed so far. */
    void awaitReplayOf(TestNode primary) {
        Await.until(
                name + "'s replay of " + primary.name,
                TestCluster.HEALTHY,
                () -> equals(primary) || streamsFrom(primary),
                this::logTail);
        String mark =
                Await.value(
                        "the position of " + primary.name,
                        TestCluster.HEALTHY,
                        () -> Optional.of(primary.query("SELECT pg_current_wal_flush_lsn()")),
                        primary::logTail);
        Await.until(
                name + "'s replay of " + primary.name,
                TestCluster.HEALTHY,
                () ->
                        query(
                                        "SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '"
                                                + mark
                                                + "'")
                                .equals("t"),
                this::logTail);
    }

    boolean leads() {
        return status("/primary") == 200;
    }

    // ---- SQL
    // -----------------------------------------------------------------------------------------------------------

    Connection connect() throws SQLException {
        return connect("postgres", password);
    }

    Connection connect(String role, String password) throws SQLException {
        return connect(role, password, jdbcTimeouts());
    }

    /** For a client that must give up on a silent server after 5 s, at any load. */
    Connection connectWithFixedTimeouts() throws SQLException {
        return connect("postgres", password, "connectTimeout=2&socketTimeout=5&loginTimeout=3");
    }

    /** URL options with timeouts that grow with the load. */
    static String jdbcTimeouts() {
        return "connectTimeout=%d&socketTimeout=%d&loginTimeout=%d"
                .formatted(
                        TimeLimit.scaled(Duration.ofSeconds(2)).toSeconds(),
                        TimeLimit.scaled(Duration.ofSeconds(5)).toSeconds(),
                        TimeLimit.scaled(Duration.ofSeconds(3)).toSeconds());
    }

    private Connection connect(String role, String password, String timeouts) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:" + pgPort + "/postgres?" + timeouts + jdbcOptions,
                role,
                password);
    }

    void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    String query(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? String.valueOf(rows.getString(1)) : "";
        }
    }

    String logText() {
        try {
            return Files.readString(log());
        } catch (IOException e) {
            return name + ": no log: " + e.getMessage();
        }
    }

    /** A row writer tries each node, and the server of a standby complains of each row. */
    private static boolean ofWriter(String line) {
        return line.contains("cannot execute INSERT in a read-only")
                || line.contains("STATEMENT:  INSERT INTO rows");
    }

    /** The agent's last decision and last warning, on one line. */
    String lastWords() {
        List<String> newestFirst = logTail().lines().toList().reversed();
        return Stream.of("rule=", " WARNING: ")
                .flatMap(mark -> newestFirst.stream().filter(line -> line.contains(mark)).limit(1))
                .distinct()
                .collect(Collectors.joining(" | ", name + ": ", ""));
    }

    String logTail() {
        try {
            List<String> lines =
                    Files.readAllLines(log()).stream().filter(line -> !ofWriter(line)).toList();
            int from = Math.max(0, lines.size() - 60);
            return "---- "
                    + name
                    + " ----\n"
                    + String.join("\n", lines.subList(from, lines.size()));
        } catch (IOException e) {
            return name + ": no log: " + e.getMessage();
        }
    }
}
