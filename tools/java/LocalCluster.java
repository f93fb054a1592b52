import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A three-node cluster with one etcd on loopback, out of the distribution; for the demonstration
 * and the benchmarks.
 */
final class LocalCluster implements AutoCloseable {

    static final Duration HEALTHY_LIMIT = Duration.ofSeconds(120);
    static final Duration STOP_LIMIT = Duration.ofSeconds(20);
    static final String PASSWORD = "demo";

    final Path distribution;
    final Path home;
    final List<Node> nodes = new ArrayList<>();
    private final Processes processes;
    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();
    private final ObjectMapper json = new ObjectMapper();
    private final List<Process> etcd = new ArrayList<>();
    int etcdMembers = 1;
    int etcdPort;

    /** The agent, relative to the distribution. */
    String program = "bin/kumki";

    record Node(String name, int restPort, int pgPort, Path dir, AtomicReference<Process> agent) {
        Path data() {
            return dir.resolve("data");
        }

        String rest() {
            return "http://127.0.0.1:" + restPort;
        }

        Path config() {
            return dir.resolve("node.yml");
        }
    }

    /**
     * @param asUser command prefix that drops root; empty for an ordinary user
     */
    LocalCluster(Path distribution, Path home, List<String> asUser) {
        this.distribution = distribution;
        this.home = home;
        this.processes = new Processes(asUser);
    }

    /** Starts etcd and three nodes and waits until the cluster is healthy. */
    void start() throws IOException {
        start(3);
    }

    void start(int count) throws IOException {
        startEtcd();
        startNodes(count);
        await("a healthy cluster", HEALTHY_LIMIT, this::healthy);
    }

    void startNodes(int count) throws IOException {
        for (int i = 1; i <= count; i++) {
            nodes.add(startNode("n" + i, 8007 + i, 5431 + i));
        }
    }

    /** Starts a node's agent (again). */
    void startAgent(Node node) throws IOException {
        node.agent()
                .set(
                        run(
                                node.dir().resolve("agent.log"),
                                List.of(
                                        distribution.resolve(program).toString(),
                                        node.config().toString())));
    }

    /** As if the machine died: agent and server at once. */
    void killNode(Node node) {
        long postmaster =
                postmaster(node)
                        .orElseThrow(() ->
                                new IllegalStateException(
                                        "can't find the server of " + node.name() + " to kill it"));
        node.agent().get().destroyForcibly();
        Processes.kill("-KILL", postmaster);
    }

    void startEtcd() throws IOException {
        etcdPort = Ports.free(2379);
        int peerPort = Ports.free(2380);
        Path dir = Files.createDirectories(home.resolve("etcd"));
        processes.own(dir);
        String peers =
                IntStream.rangeClosed(1, etcdMembers)
                        .mapToObj(i -> "demo%d=http://127.0.0.%1$d:%d".formatted(i, peerPort))
                        .collect(Collectors.joining(","));
        for (int i = 1; i <= etcdMembers; i++) {
            String client = "http://127.0.0." + i + ":" + etcdPort;
            String peer = "http://127.0.0." + i + ":" + peerPort;
            etcd.add(
                    run(
                            dir.resolve("etcd.log"),
                            List.of(
                                    "etcd",
                                    "--name=demo" + i,
                                    "--data-dir=" + dir.resolve("data" + i),
                                    "--listen-client-urls=" + client,
                                    "--advertise-client-urls=" + client,
                                    "--listen-peer-urls=" + peer,
                                    "--initial-advertise-peer-urls=" + peer,
                                    "--initial-cluster=" + peers)));
        }
        await(
                "etcd",
                Duration.ofSeconds(20),
                () -> status("http://127.0.0.1:" + etcdPort + "/health") == 200);
    }

    private Node startNode(String name, int preferredRest, int preferredPg) throws IOException {
        Path dir = home.resolve(name);
        Files.createDirectories(dir);
        Node node =
                new Node(
                        name,
                        Ports.free(preferredRest),
                        Ports.free(preferredPg),
                        dir,
                        new AtomicReference<>());
        Files.writeString(node.config(), config(node));
        processes.own(dir);
        startAgent(node);
        return node;
    }

    private String config(Node node) {
        return """
        scope: demo
        name: %1$s
        restapi:
          listen: 127.0.0.1:%2$d
          connect_address: 127.0.0.1:%2$d
        etcd3:
          hosts: 127.0.0.1:%3$d
        bootstrap:
          dcs:
            ttl: 20
            loop_wait: 2
            retry_timeout: 5
            synchronous_mode: false # the benchmarks measure both modes, with both products
            postgresql:
              use_pg_rewind: true
              remove_data_directory_on_rewind_failure: true
              remove_data_directory_on_diverged_timelines: true
          initdb:
            - encoding: UTF8
            - data-checksums
        postgresql:
          listen: 127.0.0.1:%4$d
          connect_address: 127.0.0.1:%4$d
          data_dir: %5$s
          bin_dir: %6$s
          pgpass: %7$s
          authentication:
            superuser: {username: postgres, password: %8$s}
            replication: {username: replicator, password: %8$s}
            rewind: {username: rewinder, password: %8$s}
          pg_hba:
            - host all all 127.0.0.1/32 scram-sha-256
            - host replication replicator 127.0.0.1/32 scram-sha-256
          parameters:
            unix_socket_directories: ''
        """
                .formatted(
                        node.name(),
                        node.restPort(),
                        etcdPort,
                        node.pgPort(),
                        node.data(),
                        binDir(),
                        node.dir().resolve("pgpass"),
                        PASSWORD);
    }

    /** The newest PostgreSQL that Debian has installed. */
    static Path binDir() {
        try (Stream<Path> majors = Files.list(Path.of("/usr/lib/postgresql"))) {
            return majors.map(major -> major.resolve("bin"))
                    .filter(bin -> Files.isExecutable(bin.resolve("postgres")))
                    .max(Comparator.comparingInt(bin -> major(bin.getParent())))
                    .orElseThrow(() ->
                            new IllegalStateException(
                                    "no PostgreSQL server below /usr/lib/postgresql"));
        } catch (IOException e) {
            throw new IllegalStateException("no PostgreSQL server below /usr/lib/postgresql");
        }
    }

    private static int major(Path dir) {
        String name = dir.getFileName().toString();
        return name.matches("[0-9]+") ? Integer.parseInt(name) : 0;
    }

    // ---- watching
    // ------------------------------------------------------------------------------------------------------

    boolean healthy() {
        Map<String, String> members = members();
        return members.size() == nodes.size()
                && members.values().stream()
                                .filter(text -> text.startsWith("leader running"))
                                .count()
                        == 1
                && members.values().stream().filter(text -> text.contains("streaming")).count()
                        == nodes.size() - 1
                && leader().isPresent();
    }

    /** Member name to {@code role state, timeline}; empty if no node answers. */
    Map<String, String> members() {
        for (Node node : nodes) {
            Optional<JsonNode> cluster = get(node.rest() + "/cluster");
            if (cluster.isPresent()) {
                Map<String, String> members = new LinkedHashMap<>();
                for (JsonNode member : cluster.get().path("members")) {
                    members.put(
                            member.path("name").asText(),
                            member.path("role").asText()
                                    + " "
                                    + member.path("state").asText()
                                    + ", timeline "
                                    + member.path("timeline").asText("unknown"));
                }
                return Collections.unmodifiableMap(members);
            }
        }
        return Map.of();
    }

    Optional<Node> leader() {
        return nodes.stream().filter(node -> status(node.rest() + "/primary") == 200).findFirst();
    }

    /** Runs the distribution's kumkictl to its end. */
    void kumkictl(String... arguments) throws IOException, InterruptedException {
        Path log = home.resolve("kumkictl.log");
        List<String> command =
                new ArrayList<>(
                        List.of(
                                distribution + "/bin/kumkictl",
                                "-c",
                                nodes.getFirst().config().toString()));
        command.addAll(List.of(arguments));
        if (run(log, command).waitFor() != 0) {
            throw new IOException("kumkictl failed; see " + log);
        }
    }

    void execute(Node node, String sql) throws SQLException {
        try (Connection connection = connect(node);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    Connection connect(Node node) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:"
                        + node.pgPort()
                        + "/postgres?connectTimeout=2&socketTimeout=5&loginTimeout=3",
                "postgres",
                PASSWORD);
    }

    // ---- ending
    // --------------------------------------------------------------------------------------------------------

    /** Ends everything that was started; may be called twice. */
    @Override
    public synchronized void close() {
        if (etcd.isEmpty()) {
            return;
        }
        for (Node node : nodes) {
            Processes.terminate(node.agent().get());
        }
        for (Node node : nodes) {
            if (!Processes.waitFor(node.agent().get(), STOP_LIMIT)) {
                node.agent().get().destroyForcibly();
            }
            postmaster(node).ifPresent(pid -> Processes.kill("-QUIT", pid));
        }
        for (Process member : etcd) {
            Processes.terminate(member);
            if (!Processes.waitFor(member, STOP_LIMIT)) {
                member.destroyForcibly();
            }
        }
        etcd.clear();
    }

    /** The server's process, if it lives and works in the node's data directory. */
    Optional<Long> postmaster(Node node) {
        try {
            long pid =
                    Long.parseLong(
                            Files.readAllLines(node.data().resolve("postmaster.pid"))
                                    .getFirst()
                                    .strip());
            return processes.worksIn(pid, node.data()) ? Optional.of(pid) : Optional.empty();
        } catch (IOException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    // ---- tools
    // ---------------------------------------------------------------------------------------------------------

    Process run(Path log, List<String> command) throws IOException {
        return processes.start(home, log, command);
    }

    Optional<JsonNode> get(String url) {
        try {
            HttpResponse<String> response =
                    http.send(request(url), HttpResponse.BodyHandlers.ofString());
            return response.statusCode() == 200
                    ? Optional.of(json.readTree(response.body()))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    int status(String url) {
        try {
            return http.send(request(url), HttpResponse.BodyHandlers.discarding()).statusCode();
        } catch (IOException e) {
            return 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 0;
        }
    }

    private static HttpRequest request(String url) {
        return HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(3)).build();
    }

    void await(String what, Duration limit, BooleanSupplier reached) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!reached.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException(
                        "no "
                                + what
                                + " within "
                                + limit.toSeconds()
                                + " s; members: "
                                + members());
            }
            try {
                Thread.sleep(50);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted");
            }
        }
    }
}
