import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The poolers of the demonstration, and a client on each that counts its statements and errors. */
final class PoolerDemo {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration BETWEEN_STATEMENTS = Duration.ofMillis(50);
    private static final Duration AFTER_ERROR = Duration.ofSeconds(1);

    private final LocalCluster cluster;
    private final Map<LocalCluster.Node, Integer> ports = new LinkedHashMap<>();
    private final List<ProcessHandle> processes = new CopyOnWriteArrayList<>();
    private final AtomicLong statements = new AtomicLong();
    private final AtomicLong errors = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();

    PoolerDemo(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Turns the poolers on as an operator would: with a section in each file, and a reload. */
    void start() throws IOException, SQLException {
        for (LocalCluster.Node node : cluster.nodes) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                ports.put(node, free.getLocalPort());
            }
            Files.writeString(
                    node.config(),
                    "\npgbouncer:\n  enabled: true\n  listen: 127.0.0.1:" + ports.get(node) + "\n",
                    StandardOpenOption.APPEND);
            LocalCluster.kill("-HUP", node.agent().get().pid());
        }
        String primary =
                "jdbc:postgresql://127.0.0.1:"
                        + cluster.leader().orElseThrow().pgPort()
                        + "/postgres";
        try (Connection admin =
                        DriverManager.getConnection(primary, "postgres", LocalCluster.PASSWORD);
                Statement statement = admin.createStatement()) {
            statement.execute("CREATE ROLE app LOGIN PASSWORD '" + LocalCluster.PASSWORD + "'");
            statement.execute("CREATE TABLE ticks (at timestamptz); GRANT ALL ON ticks TO app");
        }
        cluster.await(
                "pooler on each node",
                LIMIT,
                () -> cluster.nodes.stream().allMatch(node -> runs(cluster, node)));
        processes.addAll(processes(cluster));
        cluster.nodes.forEach(node -> Thread.ofPlatform().daemon().start(() -> write(node)));
        awaitMoreStatements();
    }

    String address(LocalCluster.Node node) {
        return "127.0.0.1:" + ports.get(node) + "/postgres";
    }

    void awaitMoreStatements() {
        long goal = statements.get() + 60;
        cluster.await(
                "statements through the poolers",
                LIMIT,
                () ->
                        statements.get() >= goal
                                && cluster.nodes.stream().allMatch(node -> runs(cluster, node)));
    }

    long errors() {
        return errors.get();
    }

    String counter() {
        return "through the poolers: %d statements, %d errors, the slowest took %d ms"
                .formatted(statements.get(), errors.get(), longestNanos.get() / 1_000_000);
    }

    /** A pooler outlives its agent by one ttl, so the demonstration ends it itself. */
    void endAfter(Runnable endOfAgents) {
        processes.addAll(processes(cluster));
        endOfAgents.run();
        processes.forEach(ProcessHandle::destroyForcibly);
    }

    static List<ProcessHandle> processes(LocalCluster cluster) {
        return cluster.nodes.stream()
                .flatMap(node -> node.agent().get().children())
                .filter(child -> child.info().commandLine().orElse("").endsWith("pgbouncer.ini"))
                .toList();
    }

    static boolean runs(LocalCluster cluster, LocalCluster.Node node) {
        return cluster.get(node.rest() + "/patroni")
                .filter(status -> status.at("/pooler/primary/state").asText().equals("running"))
                .isPresent();
    }

    private void write(LocalCluster.Node node) {
        while (node.agent().get().isAlive()) {
            try (Connection client =
                            DriverManager.getConnection(
                                    "jdbc:postgresql://" + address(node),
                                    "app",
                                    LocalCluster.PASSWORD);
                    Statement statement = client.createStatement()) {
                while (node.agent().get().isAlive()) {
                    long began = System.nanoTime();
                    statement.execute("INSERT INTO ticks VALUES (now())");
                    longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
                    statements.incrementAndGet();
                    LockSupport.parkNanos(BETWEEN_STATEMENTS.toNanos());
                }
            } catch (SQLException e) {
                errors.incrementAndGet();
                LockSupport.parkNanos(AFTER_ERROR.toNanos());
            }
        }
    }
}
