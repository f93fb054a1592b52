package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/** The loads of an {@link OrdinaryDay}, which make a primary slow, but not unhealthy. */
final class DayLoads {

    static final int MAX_CONNECTIONS = 520;

    private static final int COMPUTING_SESSIONS = 500;
    private static final int BURST_CLIENTS = MAX_CONNECTIONS + 200;
    private static final int BUSY_LOOPS_PER_CORE = 8;
    private static final Path THROTTLE = Path.of("/sys/fs/cgroup/blkio");

    /** With the rows below, one commit or checkpoint takes twice the limit for a stall. */
    private static final int BYTES_PER_SECOND = 300 << 10;

    private static final String BULK =
            "INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 6000)";

    private static final Path CORES = Path.of("/sys/fs/cgroup/cpu");

    private DayLoads() {}

    /**
     * Lets the primary's sessions compete only with its own agent, guard and etcd member, as on a
     * machine of its own. Otherwise they would starve the other hosts too.
     */
    static void isolateCores(Hosts hosts, ChaosNode primary) throws IOException {
        Path group = CORES.resolve("kumki-chaos-" + primary.name);
        if (!Files.exists(CORES.resolve("cpu.shares"))) {
            throw new IllegalStateException("this load needs the control group " + CORES);
        }
        Files.createDirectories(group);
        for (long pid : hosts.processes(primary.name)) {
            try {
                Files.writeString(group.resolve("cgroup.procs"), Long.toString(pid));
            } catch (IOException e) {
                if (ProcessHandle.of(pid).isPresent()) {
                    throw e;
                }
            }
        }
    }

    /** All sessions log in first, and then compute until the same moment. */
    static void compute(ChaosNode primary, Duration length) throws SQLException {
        List<Connection> sessions = new ArrayList<>();
        while (sessions.size() < COMPUTING_SESSIONS) {
            sessions.add(Client.connect(Client.url(primary, 5432)));
        }
        // a loop in PL/pgSQL would take a snapshot in each round, whose lock keeps all commits
        // waiting
        String sql =
                "SELECT FROM (SELECT generate_series(1, 1e18::bigint)) rounds WHERE clock_timestamp() > '%s' LIMIT 1"
                        .formatted(Instant.now().plus(length));
        Queue<SQLException> failures = new ConcurrentLinkedQueue<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Connection session : sessions) {
                threads.execute(() -> {
                    try {
                        executeAndClose(session, sql);
                    } catch (SQLException e) {
                        failures.add(e);
                    }
                });
            }
        }
        if (!failures.isEmpty()) {
            throw new SQLException(
                    failures.size()
                            + " computing sessions failed: "
                            + failures.element().getMessage(),
                    failures.element());
        }
    }

    /** The clients that are refused keep trying. */
    static void burst(ChaosNode primary, Duration length) {
        List<Client> clients =
                Stream.generate(() -> Client.jdbc(Client.url(primary, 5432)))
                        .limit(BURST_CLIENTS)
                        .toList();
        ChaosCluster.pause(length);
        clients.forEach(Client::stop);
    }

    static void overload(Hosts hosts, Path home, Duration length) {
        List<Process> loops =
                Stream.generate(() ->
                                hosts.start(
                                        "e1",
                                        home,
                                        home.resolve("logs/busy.log"),
                                        List.of("sh", "-c", "while :; do :; done")))
                        .limit(
                                (long) BUSY_LOOPS_PER_CORE
                                        * Runtime.getRuntime().availableProcessors())
                        .toList();
        ChaosCluster.pause(length);
        loops.forEach(Process::destroyForcibly);
    }

    static void slowDisk(ChaosNode primary) throws SQLException, IOException {
        if (!Files.isDirectory(THROTTLE)) {
            throw new IllegalStateException("the throttle needs the control group " + THROTTLE);
        }
        ChaosCluster.execute(primary, "CREATE TABLE IF NOT EXISTS bulk (text text)");
        throttled(primary, BULK);
        ChaosCluster.execute(primary, BULK);
        throttled(primary, "CHECKPOINT");
    }

    private static void throttled(ChaosNode primary, String sql) throws SQLException, IOException {
        // the root group holds every process, and the limit is for this device only
        Path limits = THROTTLE.resolve("blkio.throttle.write_bps_device");
        String device = primary.dataVolume().device();
        Files.writeString(limits, device + " " + BYTES_PER_SECOND);
        try {
            executeAndClose(primary.connect(), sql);
        } finally {
            Files.writeString(limits, device + " 0");
        }
    }

    private static void executeAndClose(Connection connection, String sql) throws SQLException {
        try (connection;
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, 0);
            statement.execute(sql);
        }
    }
}
