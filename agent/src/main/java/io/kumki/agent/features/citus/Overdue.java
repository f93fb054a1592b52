package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts from a second connection while a statement takes too long. The driver's time-out and the
 * option {@code force} of Citus can't be used for that, because they also hit a commit ({@link
 * Sessions}).
 */
final class Overdue implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Overdue.class);

    private static final Duration INTERVAL = Duration.ofMillis(100);
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);
    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    @FunctionalInterface
    interface Action {
        void run(Connection connection) throws SQLException;
    }

    private final Semaphore wakeUps = new Semaphore(0);
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile boolean closed;

    /** Repeats the action from {@code limit} on, until {@link #close}. */
    static Overdue after(Duration limit, CitusDatabase database, Action action) {
        Overdue overdue = new Overdue();
        Thread.ofVirtual().name("citus-overdue").start(() -> overdue.work(limit, database, action));
        return overdue;
    }

    private void work(Duration limit, CitusDatabase database, Action action) {
        try {
            pause(limit);
            while (!closed) {
                repeat(database, action);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            ended.complete(true);
        }
    }

    private void repeat(CitusDatabase database, Action action) throws InterruptedException {
        try (Connection connection = PgConnections.open(database.local(), SQL_LIMIT)) {
            while (!closed) {
                action.run(connection);
                pause(INTERVAL);
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", CitusDatabase.oneLine(e))
                    .log("can't end the work that delays a change of pg_dist_node; trying again");
            pause(AFTER_FAILURE);
        }
    }

    private void pause(Duration time) throws InterruptedException {
        var _ = wakeUps.tryAcquire(time.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Makes the limit end now. On any thread. */
    void hurry() {
        wakeUps.release();
    }

    /** Waits for an action that is under way, so that it can't hit the next statement. */
    @Override
    public void close() {
        closed = true;
        wakeUps.release();
        ended.join();
    }
}
