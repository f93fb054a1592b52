import io.kumki.ctl.setup.HaproxyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The demonstration's HAProxy, and three clients that connect for each request, as Django and PHP
 * do.
 */
final class DemoClients {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration BETWEEN_REQUESTS = Duration.ofMillis(200);

    private final LocalCluster cluster;
    private final int writePort = Ports.free(5000);
    private final int readPort = Ports.free(5001);
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong errors = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();
    private volatile Optional<Process> haproxy = Optional.empty();

    DemoClients(LocalCluster cluster) {
        this.cluster = cluster;
    }

    void start() throws IOException, SQLException {
        cluster.execute(
                cluster.leader().orElseThrow(),
                "CREATE ROLE app LOGIN PASSWORD '"
                        + LocalCluster.PASSWORD
                        + "'; CREATE TABLE ticks (at timestamptz); GRANT ALL ON ticks TO app");
        List<HaproxyFile.Target> members =
                cluster.nodes.stream()
                        .map(node ->
                                new HaproxyFile.Target(
                                        node.name(),
                                        "127.0.0.1",
                                        node.pgPort(),
                                        node.restPort(),
                                        0))
                        .toList();
        // a link, because the full path may be too long for a socket
        Path temporary = Files.createTempDirectory("kumki");
        Path link =
                Files.createSymbolicLink(temporary.resolve("demo"), cluster.home.toAbsolutePath());
        temporary.toFile().deleteOnExit();
        link.toFile().deleteOnExit();
        Path file =
                Files.writeString(
                        cluster.home.resolve("haproxy.cfg"),
                        HaproxyFile.plain(
                                        members,
                                        "127.0.0.1:" + writePort,
                                        "127.0.0.1:" + readPort,
                                        link + "/haproxy")
                                .text());
        haproxy =
                Optional.of(
                        new ProcessBuilder("haproxy", "-db", "-f", file.toString())
                                .redirectErrorStream(true)
                                .redirectOutput(cluster.home.resolve("haproxy.log").toFile())
                                .start());
        cluster.await("write through HAProxy", LIMIT, this::request);
        for (int client = 0; client < 3; client++) {
            Thread.ofPlatform().daemon().start(this::keepWriting);
        }
        awaitMoreRequests();
    }

    void printAddresses() {
        String url = "postgresql://app:" + LocalCluster.PASSWORD + "@127.0.0.1:%d/postgres%n";
        System.out.printf("  Applications connect through HAProxy:  " + url, writePort);
        System.out.printf("  Reads can go to the standbys:          " + url, readPort);
    }

    void awaitMoreRequests() {
        long goal = requests.get() + 20;
        cluster.await("requests through HAProxy", LIMIT, () -> requests.get() >= goal);
    }

    long errors() {
        return errors.get();
    }

    String counter() {
        return "through HAProxy: %d requests, %d errors, the slowest took %d ms"
                .formatted(requests.get(), errors.get(), longestNanos.get() / 1_000_000);
    }

    void end() {
        haproxy.ifPresent(Process::destroyForcibly);
    }

    private void keepWriting() {
        while (true) {
            long began = System.nanoTime();
            (request() ? requests : errors).incrementAndGet();
            longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
            LockSupport.parkNanos(BETWEEN_REQUESTS.toNanos());
        }
    }

    /** Returns whether it succeeded. */
    private boolean request() {
        String url =
                "jdbc:postgresql://127.0.0.1:" + writePort + "/postgres?sslResponseTimeout=65000";
        try (Connection client = DriverManager.getConnection(url, "app", LocalCluster.PASSWORD);
                Statement statement = client.createStatement()) {
            statement.execute("INSERT INTO ticks VALUES (now())");
            return true;
        } catch (SQLException _) {
            return false;
        }
    }
}
