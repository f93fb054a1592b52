package io.kumki.agent.cluster;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * An application that runs short transactions through the poolers. Each inserts a number, reads it
 * back, and leaves a session setting behind. The statements contain the writer's name, so another
 * client's statement or setting gives a wrong result.
 *
 * <p>A script gets the name, the role, the three statements and the ports. For each transaction it
 * prints {@code committed N}, {@code wrong …} or {@code error …}.
 */
final class ClientWriter implements AutoCloseable {

    static final Path SCRIPTS = Path.of("src/test/resources/clients").toAbsolutePath();
    static final Path NODE = Path.of("/var/tmp/kumki-node-26/node");
    static final Path NODE_MODULES = NODE.resolveSibling("node_modules");

    final String name;
    private final Queue<String> output = new ConcurrentLinkedQueue<>();
    private final AtomicLong longestPauseNanos = new AtomicLong();
    private long committedNanos = System.nanoTime();
    private Runnable stop = () -> {};
    private Thread thread;

    private ClientWriter(String name) {
        this.name = name;
    }

    static ClientWriter python(String driver, String name, List<Integer> ports) throws IOException {
        return script(
                List.of("/usr/bin/python3", SCRIPTS.resolve("client.py").toString(), driver),
                name,
                "app",
                ports);
    }

    static ClientWriter node(List<Integer> ports) throws IOException {
        return script(
                List.of(NODE.toString(), SCRIPTS.resolve("client.cjs").toString()),
                "node",
                "web",
                ports);
    }

    private static ClientWriter script(
            List<String> program, String name, String role, List<Integer> ports)
            throws IOException {
        ClientWriter writer = new ClientWriter(name);
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of(name, role, writer.insert(), writer.select(), writer.litter()));
        ports.forEach(port -> command.add(port.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .putAll(
                        Map.of(
                                "PGPASSWORD",
                                TestNode.PASSWORD,
                                "NODE_PATH",
                                NODE_MODULES.toString(),
                                "HOME",
                                "/nonexistent"));
        return running(writer, builder);
    }

    /** Another application that prints such lines, like a {@link Framework}. */
    static ClientWriter of(String name, List<String> command) throws IOException {
        return running(
                new ClientWriter(name), new ProcessBuilder(command).redirectErrorStream(true));
    }

    private static ClientWriter running(ClientWriter writer, ProcessBuilder builder)
            throws IOException {
        Process process = builder.start();
        writer.stop =
                () -> {
                    process.descendants().forEach(ProcessHandle::destroyForcibly);
                    process.toHandle().destroyForcibly();
                };
        writer.thread =
                Thread.ofPlatform()
                        .daemon()
                        .start(() ->
                                process.inputReader(StandardCharsets.UTF_8)
                                        .lines()
                                        .forEach(writer::record));
        return writer;
    }

    static ClientWriter hikari(List<Integer> ports) {
        ClientWriter writer = new ClientWriter("hikari");
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(
                ports.stream()
                        .map(port -> "127.0.0.1:" + port)
                        .collect(Collectors.joining(",", "jdbc:postgresql://", "/app")));
        pool.setUsername("app");
        pool.setPassword(TestNode.PASSWORD);
        writer.stop = pool::close;
        writer.thread =
                Thread.ofPlatform()
                        .daemon()
                        .start(() -> {
                            for (int n = 1; !pool.isClosed(); n++) {
                                writer.output.add(writer.write(pool, n));
                                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
                            }
                        });
        return writer;
    }

    private String write(HikariDataSource pool, int n) {
        try (Connection connection = pool.getConnection();
                PreparedStatement insert = connection.prepareStatement(insert());
                PreparedStatement select = connection.prepareStatement(select())) {
            connection.setAutoCommit(false);
            insert.setInt(1, n);
            insert.executeUpdate();
            select.setInt(1, n);
            ResultSet row = select.executeQuery();
            String seen = row.next() ? row.getString(1) : "no row";
            TestPoolers.query(connection, litter());
            connection.commit();
            return seen.equals(name + " " + n + " app clean")
                    ? "committed " + n
                    : "wrong " + n + " " + seen;
        } catch (SQLException e) {
            return "error " + e;
        }
    }

    private String insert() {
        return "INSERT INTO ledger VALUES ('" + name + "', ?)";
    }

    private String select() {
        return "SELECT concat_ws(' ', client, n, current_user, coalesce(nullif(nullif(current_setting('shop.tenant', true), ''), client), 'clean')) AS seen FROM ledger WHERE client = '"
                + name
                + "' AND n = ?";
    }

    private String litter() {
        return "SET shop.tenant = '" + name + "'";
    }

    /** The rest of each line that begins with this word. */
    List<String> lines(String word) {
        return output.stream()
                .filter(line -> line.startsWith(word + " "))
                .map(line -> line.substring(word.length() + 1))
                .toList();
    }

    private void record(String line) {
        if (line.startsWith("committed ")) {
            long now = System.nanoTime();
            longestPauseNanos.accumulateAndGet(now - committedNanos, Math::max);
            committedNanos = now;
        }
        output.add(line);
    }

    /** The longest time between two commits of a script, since the last call. */
    Duration takeLongestPause() {
        return Duration.ofNanos(longestPauseNanos.getAndSet(0));
    }

    void forgetErrors() {
        output.removeIf(line -> line.startsWith("error "));
    }

    @Override
    public String toString() {
        return name + ": " + List.copyOf(output).reversed().stream().limit(8).toList().reversed();
    }

    @Override
    public void close() {
        stop.run();
        Await.until(
                "the end of " + name, TestCluster.HEALTHY, () -> !thread.isAlive(), this::toString);
    }
}
