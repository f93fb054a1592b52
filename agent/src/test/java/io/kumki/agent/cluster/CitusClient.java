package io.kumki.agent.cluster;

import io.kumki.agent.postgres.sql.PgConnections;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Three sessions that write and read through the coordinator all the time, and record the outcome.
 */
final class CitusClient implements AutoCloseable {

    final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    final List<String> failures = new CopyOnWriteArrayList<>();
    final AtomicLong slowestMillis = new AtomicLong();

    private final CitusCluster citus;
    private final AtomicLong ids = new AtomicLong(1_000_000);
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
    private final List<Session> sessions =
            List.of(
                    new Session("INSERT INTO orders VALUES (?)"),
                    new Session("SELECT * FROM orders WHERE id = ?"),
                    new Session("SELECT max(id) FROM orders WHERE id < ?"));

    CitusClient(CitusCluster citus) {
        this.citus = citus;
        for (Session session : sessions) {
            var _ = threads.scheduleWithFixedDelay(session::step, 0, 50, TimeUnit.MILLISECONDS);
        }
    }

    private final class Session {
        private final String sql;
        private @Nullable Connection connection;

        Session(String sql) {
            this.sql = sql;
        }

        void step() {
            long id = ids.incrementAndGet();
            long begun = System.nanoTime();
            try {
                if (connection == null) {
                    connection = citus.connect();
                }
                try (PreparedStatement statement = connection.prepareStatement(sql)) {
                    statement.setLong(1, id);
                    statement.execute();
                }
                if (sql.startsWith("INSERT")) {
                    acknowledged.add(Long.toString(id));
                }
                slowestMillis.accumulateAndGet((System.nanoTime() - begun) / 1_000_000, Math::max);
            } catch (SQLException e) {
                failures.add(Instant.now() + " " + e.getMessage());
                PgConnections.closeQuietly(connection);
                connection = null;
            }
        }
    }

    void awaitProgress() {
        int before = acknowledged.size();
        citus.await("more acknowledged rows", () -> acknowledged.size() > before + 20);
    }

    @Override
    public void close() {
        threads.close();
        sessions.forEach(session -> PgConnections.closeQuietly(session.connection));
    }
}
