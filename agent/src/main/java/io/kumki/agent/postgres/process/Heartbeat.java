package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.Installation;
import io.kumki.agent.postgres.sql.PgConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** One kept connection to the local server, used by one caller at a time, reopened when broken. */
public final class Heartbeat {

    private final Installation installation;
    private final String purpose;
    private final Duration statementLimit;

    /** Fair, so that thousands of slot changes don't keep the loop from observing the server. */
    private final ReentrantLock lock = new ReentrantLock(true);

    private @Nullable Connection connection;
    private volatile @Nullable ProcessIdentity server;

    public Heartbeat(Installation installation, String purpose, Duration statementLimit) {
        this.installation = installation;
        this.purpose = purpose;
        this.statementLimit = statementLimit;
    }

    /** Work on the connection. */
    @FunctionalInterface
    public interface Query<T> {
        T on(Connection connection) throws SQLException;
    }

    /**
     * Runs the query; a connection that turns out to be broken is opened again once.
     *
     * @param postmaster the server to be asked; a connection to an earlier one is closed first
     * @throws SQLException if the server can't be asked, or another caller uses the connection for
     *     longer than {@code wait}
     */
    public <T> T ask(ProcessIdentity postmaster, Duration wait, Query<T> query)
            throws SQLException {
        boolean locked = false;
        try {
            locked = lock.tryLock(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!locked) {
            throw new SQLException("the last query to the server has not ended yet", "57014");
        }
        try {
            boolean fresh = connection == null || !postmaster.equals(server);
            Connection current = fresh ? reopen(postmaster) : connection();
            try {
                return query.on(current);
            } catch (SQLException e) {
                if (fresh || !broken(e)) {
                    throw e;
                }
                return query.on(reopen(postmaster));
            }
        } catch (SQLException e) {
            if (broken(e)) {
                drop();
            }
            throw e;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Like {@link #ask}, but empty while there is no connection. So a refused login isn't repeated.
     */
    public <T> Optional<T> askIfConnected(ProcessIdentity postmaster, Duration wait, Query<T> query)
            throws SQLException {
        return postmaster.equals(server)
                ? Optional.of(ask(postmaster, wait, query))
                : Optional.empty();
    }

    private Connection connection() {
        Connection current = connection;
        if (current == null) {
            throw new IllegalStateException("no connection");
        }
        return current;
    }

    private Connection reopen(ProcessIdentity postmaster) throws SQLException {
        drop();
        Connection fresh =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), purpose), statementLimit);
        connection = fresh;
        server = postmaster;
        return fresh;
    }

    /** Connection trouble (class 08), or the server is going down or restarting (57P). */
    public static boolean broken(SQLException e) {
        String state = e.getSQLState();
        return state == null || state.startsWith("08") || state.startsWith("57P");
    }

    private void drop() {
        PgConnections.closeQuietly(connection);
        connection = null;
        server = null;
    }

    /** Closes the connection; the next query opens another. */
    public void close() {
        lock.lock();
        try {
            drop();
        } finally {
            lock.unlock();
        }
    }
}
