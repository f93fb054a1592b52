package io.kumki.agent.chaos;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A client that keeps writing to one port. It has no timeout that could hide a wait of the pooler.
 */
final class PortWriter {

    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final String READ_ONLY = "25006";
    private static final AtomicLong IDS = new AtomicLong();

    private record Commit(long sentNanos, long answeredNanos) {}

    private final String url;
    private final Set<Long> acknowledged;
    private final List<Commit> commits = new CopyOnWriteArrayList<>();
    private volatile boolean running = true;

    /**
     * @param acknowledged gets the number of each acknowledged row
     */
    PortWriter(ChaosNode node, int port, Set<Long> acknowledged) {
        this.url =
                "jdbc:postgresql://" + node.address() + ":" + port + "/postgres?socketTimeout=120";
        this.acknowledged = acknowledged;
        Thread.ofPlatform().daemon().start(this::run);
    }

    /** The time from that instant until a write that was sent after it is acknowledged. */
    Optional<Duration> firstWriteAfter(long nanos) {
        return commits.stream()
                .filter(commit -> commit.sentNanos() - nanos > 0)
                .findFirst()
                .map(commit -> Duration.ofNanos(commit.answeredNanos() - nanos));
    }

    void stop() {
        running = false;
    }

    private void run() {
        while (running) {
            try (Connection connection =
                            DriverManager.getConnection(url, "app", ChaosNode.PASSWORD);
                    Statement statement = connection.createStatement()) {
                while (running) {
                    insert(statement);
                    ChaosCluster.pause(PAUSE);
                }
            } catch (SQLException _) {
                ChaosCluster.pause(PAUSE); // the outage that is being measured
            }
        }
    }

    private void insert(Statement statement) throws SQLException {
        long id = IDS.incrementAndGet();
        long sentNanos = System.nanoTime();
        try {
            statement.execute("INSERT INTO chaos VALUES (" + id + ", '', '')");
        } catch (SQLException e) {
            if (READ_ONLY.equals(e.getSQLState())) {
                return;
            }
            throw e;
        }
        if (statement.getWarnings() == null) {
            acknowledged.add(id);
            commits.add(new Commit(sentNanos, System.nanoTime()));
        }
    }
}
