package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One kept connection to the local server, used by one caller at a time, reopened when broken. A
 * slow login continues in the background, and serves a later caller.
 */
public final class Heartbeat {

    /** How long one caller waits for a login. */
    private static final Duration LOGIN_WAIT = Duration.ofSeconds(3);

    /** Longer than PostgreSQL's default for {@code authentication_timeout}. */
    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(70);

    /** The end of a process's title. */
    private static final Pattern WAITING_LOGIN =
            Pattern.compile(" (startup|authentication) waiting[\\s\\x00]*$");

    private record Login(ProcessIdentity server, CompletableFuture<Connection> result) {}

    private final ServerSetup installation;
    private final String purpose;
    private final Duration statementLimit;
    private final Duration loginLimit;

    /** Fair, so that thousands of slot changes don't keep the loop from observing the server. */
    private final ReentrantLock lock = new ReentrantLock(true);

    private @Nullable Connection connection;
    private volatile @Nullable ProcessIdentity server;
    private volatile Optional<Login> login = Optional.empty();

    /** The server that has let a query or a login run into its time limit, without any reply. */
    private volatile @Nullable ProcessIdentity unresponsive;

    public Heartbeat(ServerSetup installation, String purpose, Duration statementLimit) {
        this(installation, purpose, statementLimit, LOGIN_LIMIT);
    }

    Heartbeat(
            ServerSetup installation,
            String purpose,
            Duration statementLimit,
            Duration loginLimit) {
        this.installation = installation;
        this.purpose = purpose;
        this.statementLimit = statementLimit;
        this.loginLimit = loginLimit;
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
                return noted(postmaster, query, current);
            } catch (SQLException e) {
                if (fresh || !broken(e)) {
                    throw e;
                }
                return noted(postmaster, query, reopen(postmaster));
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

    /** Whether a login is under way, and the server has replied to everything before it. */
    public boolean onlyAwaitsLogin(ProcessIdentity postmaster) {
        return login.map(Login::server).equals(Optional.of(postmaster))
                && !postmaster.equals(unresponsive);
    }

    private <T> T noted(ProcessIdentity postmaster, Query<T> query, Connection open)
            throws SQLException {
        try {
            T result = query.on(open);
            unresponsive = null;
            return result;
        } catch (SQLException e) {
            unresponsive = timedOut(e) ? postmaster : null;
            throw e;
        }
    }

    /** The driver gives no cause for a login that has run into its limit. */
    private static boolean timedOut(SQLException e) {
        return e.getCause() instanceof SocketTimeoutException
                || "08001".equals(e.getSQLState()) && e.getCause() == null;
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
        Login pending =
                login.filter(begun -> begun.server().equals(postmaster))
                        .orElseGet(() -> beginLogin(postmaster));
        try {
            Connection fresh = pending.result().get(LOGIN_WAIT.toNanos(), TimeUnit.NANOSECONDS);
            login = Optional.empty();
            connection = fresh;
            server = postmaster;
            return fresh;
        } catch (ExecutionException e) {
            login = Optional.empty();
            SQLException failure =
                    e.getCause() instanceof SQLException own ? own : new SQLException(e.getCause());
            if (timedOut(failure) && aLoginWaitsForALock(postmaster)) {
                beginLogin(postmaster);
            } else {
                unresponsive = timedOut(failure) ? postmaster : null;
            }
            throw failure;
        } catch (TimeoutException e) {
            throw new SQLException("the server hasn't finished the login yet", "08001", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("the login was interrupted", "08001", e);
        }
    }

    /** A login's wait for a lock has no limit. It can last as long as a dump does. */
    private static boolean aLoginWaitsForALock(ProcessIdentity postmaster) {
        return !StopProgress.children(postmaster.pid(), WAITING_LOGIN.asPredicate()).isEmpty();
    }

    private Login beginLogin(ProcessIdentity postmaster) {
        abandonLogin();
        PgConnections.Target target = PgConnections.Target.local(installation.config(), purpose);
        Login begun =
                new Login(
                        postmaster,
                        Background.virtual("login")
                                .call(() -> PgConnections.open(target, statementLimit, loginLimit))
                                .toCompletionStage()
                                .toCompletableFuture());
        login = Optional.of(begun);
        return begun;
    }

    private void abandonLogin() {
        login.ifPresent(begun -> {
            var _ = begun.result().thenAccept(PgConnections::closeQuietly);
        });
        login = Optional.empty();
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
            abandonLogin();
            drop();
        } finally {
            lock.unlock();
        }
    }
}
