package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The position that a standby has replayed or a primary has written. It is read many times a second
 * while a client waits, so it has its own connection, which closes when idle. That connection
 * doesn't delay a stop of the server. Calls block.
 */
public final class WalPosition {

    private static final Logger LOG = LoggerFactory.getLogger(WalPosition.class);

    public static final Duration STATEMENT_LIMIT = Duration.ofSeconds(1);

    /** A running query also serves the next caller, so that caller waits only briefly. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    /** A client that reads its own writes usually asks again soon. */
    public static final Duration KEPT = Duration.ofSeconds(30);

    private static final String SQL =
            "SELECT CASE WHEN pg_catalog.pg_is_in_recovery() THEN"
                    + " pg_catalog.pg_last_wal_replay_lsn() ELSE"
                    + " pg_catalog.pg_current_wal_insert_lsn() END";

    private final ServerProcess process;
    private final Heartbeat connection;
    private final AtomicBoolean asked = new AtomicBoolean();
    private final AtomicBoolean watched = new AtomicBoolean();

    public WalPosition(ServerProcess process, Heartbeat connection) {
        this.process = process;
        this.connection = connection;
    }

    /**
     * Empty if the server doesn't run or doesn't answer.
     *
     * @param later runs what it is given {@link #KEPT} later
     */
    public Optional<Lsn> now(Executor later) {
        Optional<ProcessIdentity> postmaster = process.postmaster();
        if (postmaster.isEmpty()) {
            return Optional.empty();
        }
        asked.set(true);
        if (watched.compareAndSet(false, true)) {
            later.execute(() -> closeIfIdle(later));
        }
        try {
            return connection.ask(postmaster.get(), WAIT, WalPosition::query);
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("no position");
            return Optional.empty();
        }
    }

    private void closeIfIdle(Executor later) {
        if (asked.getAndSet(false)) {
            later.execute(() -> closeIfIdle(later));
        } else {
            watched.set(false);
            connection.close();
        }
    }

    private static Optional<Lsn> query(Connection open) throws SQLException {
        return Sql.value(open, SQL).map(Lsn::parse);
    }
}
