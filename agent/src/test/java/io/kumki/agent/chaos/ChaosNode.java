package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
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
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A host with an agent of the distribution and its PostgreSQL, both as the user postgres. */
final class ChaosNode {

    static final String PASSWORD = "chaos-Passw0rd";

    private static final String REJOINS =
            """
            use_pg_rewind: true
            remove_data_directory_on_rewind_failure: true
            remove_data_directory_on_diverged_timelines: true
            """;

    private static final String ACCESS =
            """
            pg_hba:
              - local all postgres peer
              - host all all 10.77.0.0/24 scram-sha-256
              - host replication replicator 10.77.0.0/24 scram-sha-256
            """;

    private static final int TTL = 10;
    private static final int PATRONI_MINIMUM_TTL = 20;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();

    final String name;
    final Path data;
    final Path directory;
    private final Hosts hosts;
    private final Options options;
    private final Path log;
    private final Optional<Volume> dataVolume;
    private final Optional<Volume> logVolume;
    private @Nullable Process agent;

    /** A fault keeps it down: nobody starts its agent meanwhile. */
    volatile boolean down;

    /** What its next agent runs. */
    Path distribution;

    ChaosNode(String name, Hosts hosts, Options options) {
        Path home = options.home();
        this.name = name;
        this.hosts = hosts;
        this.options = options;
        this.distribution =
                options.day().flatMap(Options.Day::upgradeFrom).orElse(options.distribution());
        this.directory = home.resolve(name);
        this.dataVolume =
                Optional.of(directory.resolve("disk"))
                        .filter(_ -> options.hasVolumes())
                        .map(path -> new Volume(path, 1_500));
        this.logVolume =
                Optional.of(directory.resolve("log"))
                        .filter(_ -> options.hasVolumes())
                        .map(path -> new Volume(path, 64));
        this.data = dataVolume.map(volume -> volume.path).orElse(directory).resolve("data");
        Path logs = home.resolve("logs");
        this.log = logs.resolve(name + ".log");
        try {
            Files.createDirectories(directory.resolve("run"));
            Files.createDirectories(logs.resolve(name + "-postgres"));
            Files.writeString(
                    directory.resolve("node.yml"),
                    yaml(options.mode(), logs.resolve(name + "-postgres")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String yaml(Mode mode, Path serverLogs) throws IOException {
        boolean smallest = isSmallest();
        String settings = smallest ? "" : mode.settings;
        return """
        scope: chaos
        name: %1$s
        %12$s
        restapi:
          listen: %2$s:8008
          connect_address: %2$s:8008
          allowlist: [10.77.0.0/24]
        etcd3:
          hosts: %10$s
        bootstrap:
          dcs:
            %9$s
        %3$s
            postgresql:
        %13$s
              parameters:
                max_connections: %16$d
          initdb:
            - encoding: UTF8
            - no-sync
        %14$s
        postgresql:
          listen: %2$s:5432
          connect_address: %2$s:5432
          data_dir: %4$s
          bin_dir: %5$s
          pgpass: %6$s/pgpass
          authentication:
            superuser: {username: postgres, password: %7$s}
            replication: {username: replicator, password: %7$s}
            rewind: {username: rewinder, password: %7$s}
        %15$s
          parameters:
        %11$s
            logging_collector: "on"
            log_directory: %8$s
            log_filename: postgres.log
            log_rotation_age: 0
            log_line_prefix: '%%m [%%p] '
        """
                        .formatted(
                                name,
                                address(),
                                (settings + options.settings() + options.layout().settings())
                                        .indent(4)
                                        .stripTrailing(),
                                data,
                                binDir(),
                                directory,
                                PASSWORD,
                                serverLogs,
                                timing().indent(4).strip(),
                                String.join(
                                        ",",
                                        options.etcdHosts().stream()
                                                .map(host -> Hosts.address(host) + ":2379")
                                                .toList()),
                                parameters().indent(4).stripTrailing(),
                                smallest ? "" : "lease_guard: required",
                                // without fsync, a failed volume loses the WAL that a rewind needs
                                smallest && !options.hasVolumes()
                                        ? ""
                                        : REJOINS.indent(6).stripTrailing(),
                                (smallest ? ACCESS.indent(2) : "    - data-checksums")
                                        .stripTrailing(),
                                smallest ? "" : ACCESS.indent(2).stripTrailing(),
                                options.day().isPresent() ? DayLoads.MAX_CONNECTIONS : 200)
                + (options.busy().isPresent()
                        ? BusyRepository.of(options).prepare(this, directory)
                        : "")
                + options.layout()
                        .site(name)
                        .map(site -> ChaosArchive.of(options).settings() + "site: " + site + "\n")
                        .orElse("")
                + logVolume.map(volume -> "log: {dir: " + volume.path + "}\n").orElse("")
                + options.table()
                        .map(table ->
                                "pgbouncer: {enabled: true, pool_mode: transaction, listen: '0.0.0.0:6432', program: "
                                        + table.pgbouncer()
                                        + "}\n")
                        .orElse("");
    }

    /**
     * Whether the file names only what has no default. Patroni and 0.7.0 neither replicate
     * synchronously nor rewind by default, so the file names both for them, and with --set.
     */
    private boolean isSmallest() {
        return options.mode() == Mode.DEFAULT
                && options.settings().isEmpty()
                && !runsPatroni()
                && distribution.equals(options.distribution());
    }

    /**
     * A busy server has what {@code kumkictl install} gives a machine with 4 GB. With {@code
     * min_wal_size}, one that has just started recycles as much WAL as one that has long been busy.
     */
    private String parameters() {
        return options.busy().isPresent()
                ? """
                unix_socket_directories: %s
                shared_buffers: 1GB
                wal_buffers: 30MB
                max_wal_size: 2GB
                min_wal_size: %dMB
                """
                        .formatted(directory, Math.max(80, options.busy().get().walMegabytes()))
                : """
                unix_socket_directories: ''
                fsync: "%s"
                shared_buffers: 16MB
                wal_keep_size: 64MB
                """
                        .formatted(options.day().isPresent() ? "on" : "off");
    }

    private String timing() {
        return options.isTrial()
                ? "ttl: 30"
                : "ttl: %d\nloop_wait: 1\nretry_timeout: 3\nprimary_start_timeout: 30"
                        .formatted(shortTtl(options).toSeconds());
    }

    /** The lease in a run with random faults. */
    static Duration shortTtl(Options options) {
        return Duration.ofSeconds(options.patroni().isPresent() ? PATRONI_MINIMUM_TTL : TTL);
    }

    static Path binDir() {
        for (int major = 30; major > 12; major--) {
            Path bin = Path.of("/usr/lib/postgresql", Integer.toString(major), "bin");
            if (Files.isExecutable(bin.resolve("initdb"))) {
                return bin;
            }
        }
        throw new IllegalStateException("no PostgreSQL below /usr/lib/postgresql");
    }

    boolean runsPatroni() {
        return options.patroni().isPresent()
                && (options.table().isPresent() || options.busy().isPresent() || name.equals("n3"));
    }

    private Path program() {
        return runsPatroni()
                ? options.patroni().orElseThrow().resolve("bin/patroni")
                : distribution.resolve("bin/kumki");
    }

    String address() {
        return Hosts.address(name);
    }

    void start() {
        if (agentLives()) {
            return;
        }
        agent =
                hosts.start(
                        name,
                        directory,
                        log,
                        List.of(
                                "env",
                                "PATH="
                                        + BusyRepository.of(options).programs()
                                        + ":"
                                        + System.getenv("PATH"),
                                "KUMKI_JAVA_OPTS=-Dkumki.runtime-directory="
                                        + directory.resolve("run"),
                                program().toString(),
                                directory.resolve("node.yml").toString()));
    }

    Volume dataVolume() {
        return dataVolume.orElseThrow();
    }

    Volume logVolume() {
        return logVolume.orElseThrow();
    }

    /** Of an agent whose log has its own volume. */
    String agentLog() {
        try {
            return Files.readString(logVolume().path.resolve("patroni.log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The volume ends with the run. */
    void saveLog() {
        try {
            Files.writeString(log.resolveSibling(name + "-agent.log"), agentLog());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Changes these keys of the dynamic configuration, which are given as JSON without the braces.
     */
    void configure(String keys) {
        String answer = request("PATCH", "/config", "{" + keys + "}");
        if (!answer.startsWith("200")) {
            throw new IllegalStateException("the configuration wasn't changed: " + answer);
        }
    }

    /** Empty if the agent doesn't answer. */
    JsonNode verdict() {
        return get("http://" + address() + ":8008/verdict", Duration.ofSeconds(20))
                .map(answer -> ChaosEtcd.parse(answer.body()))
                .orElse(MissingNode.getInstance());
    }

    boolean agentLives() {
        return agent != null && agent.isAlive();
    }

    /** Empty before the first start. */
    Optional<Process> agent() {
        return Optional.ofNullable(agent);
    }

    /** The server's process, if it lives. */
    Optional<Long> postmaster() {
        try {
            long pid =
                    Long.parseLong(
                            Files.readAllLines(data.resolve("postmaster.pid")).getFirst().strip());
            Path cwd = Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd"));
            return cwd.equals(data.toRealPath()) ? Optional.of(pid) : Optional.empty();
        } catch (IOException | NumberFormatException | NoSuchElementException _) {
            return Optional.empty();
        }
    }

    /** A server process that serves one of the writers. */
    Optional<Long> backend() {
        return hosts.processes(name, "postgres").stream()
                .filter(pid -> Hosts.read(pid, "cmdline").contains("10.77.0.100("))
                .findFirst();
    }

    boolean poolerRuns() {
        return hosts.processes(name).stream()
                .anyMatch(pid -> Hosts.read(pid, "cmdline").contains("pgbouncer.ini"));
    }

    /** With an option, the same program copies a log or times the pooler. */
    Optional<Long> guard() {
        return hosts.processes(name, "kumki-lease-gua").stream()
                .filter(pid -> !Hosts.read(pid, "cmdline").contains(" --"))
                .findFirst();
    }

    /** The status code; 0 where nobody answers in time. */
    int status(String path, Duration limit) {
        return get("http://" + address() + ":8008" + path, limit)
                .map(HttpResponse::statusCode)
                .orElse(0);
    }

    /** The body; empty where nobody answers. */
    String body(String path) {
        return get("http://" + address() + ":8008" + path, Duration.ofSeconds(2))
                .map(HttpResponse::body)
                .orElse("");
    }

    static Optional<HttpResponse<String>> get(String url, Duration limit) {
        return send(HttpRequest.newBuilder(URI.create(url)).timeout(limit).build());
    }

    /** Requests a planned change of the leader. */
    String switchover(String leader) {
        return request("POST", "/switchover", "{\"leader\": \"" + leader + "\"}");
    }

    /** The status code and text of the answer. */
    String request(String method, String path, String body) {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + address() + ":8008" + path))
                        .timeout(Duration.ofSeconds(30))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build();
        return send(request)
                .map(answer -> answer.statusCode() + " " + answer.body().strip())
                .orElse("no answer");
    }

    static Optional<HttpResponse<String>> send(HttpRequest request) {
        try {
            return Optional.of(HTTP.send(request, HttpResponse.BodyHandlers.ofString()));
        } catch (IOException _) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://"
                        + address()
                        + ":5432/postgres?connectTimeout=2&socketTimeout=8&loginTimeout=4",
                "postgres",
                PASSWORD);
    }
}
