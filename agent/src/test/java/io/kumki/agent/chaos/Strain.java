package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loads that make a primary slow, but not sick. With the default timing, none of them may cost it
 * the leader key.
 */
final class Strain {

    private static final Path THROTTLE = Path.of("/sys/fs/cgroup/blkio");

    /** With the rows below, one commit or checkpoint takes twice the limit for a stall. */
    private static final int BYTES_PER_SECOND = 300 << 10;

    private static final String BULK =
            "INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 6000)";

    private static final int BURST_CLIENTS = 400;
    private static final Duration BURST_TIME = Duration.ofSeconds(25);
    private static final int BUSY_LOOPS_PER_CORE = 8;

    private final Options options;
    private final ChaosCluster cluster;

    Strain(Options options) {
        this.options = options;
        this.cluster = new ChaosCluster(options);
    }

    private interface Load {
        void run() throws SQLException, IOException;
    }

    void run() throws SQLException, IOException {
        try {
            cluster.startForClients();
            ChaosNode primary = cluster.awaitComplete();
            ChaosCluster.execute(primary, "CREATE TABLE bulk (text text)");
            ChaosCluster.execute(primary, "ALTER SYSTEM SET fsync = on");
            ChaosCluster.query(primary, "SELECT pg_reload_conf()");
            survives("a commit on a throttled disk", primary, () -> throttled(primary, BULK));
            ChaosCluster.execute(primary, BULK);
            survives("a long checkpoint", primary, () -> throttled(primary, "CHECKPOINT"));
            survives("a burst of connections", primary, () -> burst(primary));
            survives("overloaded cores", primary, this::overload);
            System.out.println("all held");
        } finally {
            cluster.nodes.forEach(ChaosNode::saveLog);
        }
    }

    private void survives(String title, ChaosNode primary, Load load)
            throws SQLException, IOException {
        LeaderKey key = new LeaderKey(cluster);
        Optional<String> term = key.term();
        Optional<Long> postmaster = primary.postmaster();
        Client writer = Client.jdbc(Client.url(primary, 5432));
        long beganNanos = System.nanoTime();
        load.run();
        writer.stop();
        System.out.printf(
                "%s: %d s, %d rows; load %s%n",
                title,
                Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds(),
                writer.commits().size(),
                ChaosCluster.load());
        cluster.awaitComplete();
        if (term.isEmpty()
                || !key.term().equals(term)
                || !primary.postmaster().equals(postmaster)) {
            throw new IllegalStateException(
                    "the primary or its leader key was lost under " + title);
        }
    }

    private void throttled(ChaosNode primary, String sql) throws SQLException, IOException {
        if (!Files.isDirectory(THROTTLE)) {
            throw new IllegalStateException("the throttle needs the control group " + THROTTLE);
        }
        // the root group holds every process, and the limit is for this device only
        Path limits = THROTTLE.resolve("blkio.throttle.write_bps_device");
        String device = primary.dataVolume().device();
        Files.writeString(limits, device + " " + BYTES_PER_SECOND);
        try (Connection connection = primary.connect();
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, 0);
            statement.execute(sql);
        } finally {
            Files.writeString(limits, device + " 0");
        }
    }

    /** Twice as many clients as the server admits, and the refused ones keep trying. */
    private static void burst(ChaosNode primary) {
        List<Client> clients =
                Stream.generate(() -> Client.jdbc(Client.url(primary, 5432)))
                        .limit(BURST_CLIENTS)
                        .toList();
        ChaosCluster.pause(BURST_TIME);
        clients.forEach(Client::stop);
    }

    private void overload() {
        List<Process> loops =
                Stream.generate(() ->
                                cluster.hosts.start(
                                        "e1",
                                        options.home(),
                                        options.home().resolve("logs/busy.log"),
                                        List.of("sh", "-c", "while :; do :; done")))
                        .limit(
                                (long) BUSY_LOOPS_PER_CORE
                                        * Runtime.getRuntime().availableProcessors())
                        .toList();
        ChaosCluster.pause(options.strain().orElseThrow());
        loops.forEach(Process::destroyForcibly);
    }
}
