package io.kumki.agent.citus;

import io.kumki.agent.postgres.Deadline;
import io.kumki.agent.postgres.PgConnections;
import io.kumki.agent.postgres.RoleSql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * {@code pg_dist_node} on the local coordinator, over one connection. Calls block; one thread only.
 */
final class NodeTable implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeTable.class);

    /**
     * Queries queue up behind a call that waits for a lock, so work that can wait gives up early.
     */
    private static final Duration ROUTINE_LOCK_LIMIT = Duration.ofSeconds(1);

    /** How long a move may wait for locks after its cooldown. */
    private static final Duration MOVE_LOCK_MARGIN = Duration.ofSeconds(5);

    private static final String ROWS =
            """
            SELECT nodeid, groupid, nodename, nodeport, noderole = 'primary',
                isactive AND hasmetadata AND noderole = 'primary', metadatasynced
            FROM pg_dist_node WHERE nodecluster = 'default' AND noderole <> 'unavailable'
            ORDER BY nodeid
            """;

    /**
     * Two such waits end before the default deadlock_timeout, so no client becomes a deadlock's
     * victim.
     */
    private static final Duration BRIEF_WAIT = Duration.ofMillis(400);

    private static final int BRIEF_TRIES = 3;

    /** Without reference tables, which Citus can read from any other node. */
    private static final String TABLES_OF_GROUP =
            """
            SELECT string_agg('ONLY ' || logicalrelid, ', ' ORDER BY logicalrelid)
            FROM pg_dist_partition WHERE repmodel <> 't' AND logicalrelid IN (
                SELECT logicalrelid FROM pg_dist_shard JOIN pg_dist_placement USING (shardid)
                WHERE groupid = ?)
            """;

    private final CitusDatabase database;
    private @Nullable Connection connection;
    private volatile @Nullable Statement routine;

    /** A connection from one node to another. */
    record Link(NodeAddress from, NodeAddress to) {}

    NodeTable(CitusDatabase database) {
        this.database = database;
    }

    /** With the changes of the open transaction. */
    List<NodeRow> rows() throws SQLException {
        List<NodeRow> rows = new ArrayList<>();
        try (Statement statement = connection().createStatement();
                ResultSet row = statement.executeQuery(ROWS)) {
            while (row.next()) {
                NodeRow.Metadata copy =
                        row.getBoolean(7) ? NodeRow.Metadata.CURRENT : NodeRow.Metadata.BEHIND;
                rows.add(
                        new NodeRow(
                                row.getInt(1),
                                row.getInt(2),
                                new NodeAddress(row.getString(3), row.getInt(4)),
                                row.getBoolean(5) ? NodeRow.Role.PRIMARY : NodeRow.Role.SECONDARY,
                                row.getBoolean(6) ? copy : NodeRow.Metadata.NONE));
            }
        }
        return rows;
    }

    /**
     * Changes a group's primary in a transaction that stays open. Writes to the group wait until
     * {@link #commit} or {@link #close}.
     *
     * @param cooldown after this time, Citus terminates the sessions that are in the way
     * @param idleLimit after this time the server ends the transaction, even if this agent hangs
     */
    void hold(List<NodeChange> moves, Duration cooldown, Duration idleLimit) throws SQLException {
        move(moves, cooldown, idleLimit, cooldown.plus(MOVE_LOCK_MARGIN));
    }

    /**
     * Like {@link #hold}, but reads wait too. Citus's own locks stop only writes, so this also
     * locks the coordinator's tables that have shards in the group. No transaction may be open.
     *
     * <p>Brief tries come first, because a client may need the same locks in another order. The
     * last try waits for slow queries. If they outlast the cooldown, only writes are held back.
     */
    void holdWithReads(int group, List<NodeChange> moves, Duration cooldown, Duration idleLimit)
            throws SQLException {
        Deadline deadline = Deadline.in(cooldown);
        for (int attempt = 0; attempt <= BRIEF_TRIES; attempt++) {
            boolean last = attempt == BRIEF_TRIES;
            try {
                lockTables(group, last ? deadline.left().plus(BRIEF_WAIT) : BRIEF_WAIT, idleLimit);
                move(moves, cooldown, idleLimit, BRIEF_WAIT);
                return;
            } catch (SQLException e) {
                connection().rollback();
                LOG.atLevel(last ? Level.WARN : Level.DEBUG)
                        .addKeyValue("group", group)
                        .addKeyValue("error", CitusDatabase.oneLine(e))
                        .log(
                                "can't lock the worker group's tables, so reads may fail while its primary changes");
            }
        }
        hold(moves, cooldown, idleLimit);
    }

    private void lockTables(int group, Duration limit, Duration idleLimit) throws SQLException {
        begin(idleLimit, limit);
        Optional<String> tables =
                PgConnections.rows(
                                connection(), TABLES_OF_GROUP.replace("?", Integer.toString(group)))
                        .getFirst()
                        .getFirst();
        if (tables.isPresent()) {
            // a lock that Citus also took on the workers would fail the commit once one of them
            // stops
            execute(
                    "SET LOCAL citus.enable_ddl_propagation = off; SET LOCAL statement_timeout = "
                            + limit.toMillis());
            execute("LOCK " + tables.get() + " IN ACCESS EXCLUSIVE MODE");
            execute(
                    "SET LOCAL statement_timeout = 0; SET LOCAL citus.enable_ddl_propagation = DEFAULT");
        }
    }

    private void move(
            List<NodeChange> moves, Duration cooldown, Duration idleLimit, Duration lockLimit)
            throws SQLException {
        begin(idleLimit, lockLimit);
        for (NodeChange move : moves) {
            execute(sql(move, cooldown));
        }
    }

    /** Continues the open transaction, if there is one. */
    private void begin(Duration idleLimit, Duration lockLimit) throws SQLException {
        connection().setAutoCommit(false);
        execute(
                "SET LOCAL idle_in_transaction_session_timeout = "
                        + idleLimit.toMillis()
                        + "; SET LOCAL lock_timeout = "
                        + lockLimit.toMillis());
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection().createStatement()) {
            statement.execute(sql);
        }
    }

    void commit() throws SQLException {
        connection().commit();
        connection().setAutoCommit(true);
    }

    /** Applies a change that can wait, in a transaction of its own. */
    void apply(NodeChange change) throws SQLException {
        try (Statement statement = routine()) {
            // the cooldown outlasts the wait for locks, so no session is terminated
            statement.execute(sql(change, ROUTINE_LOCK_LIMIT.plus(MOVE_LOCK_MARGIN)));
        }
    }

    /**
     * Has every primary connect to every other one. Empty before Citus 11, which can't check that.
     */
    List<Link> brokenLinks() throws SQLException {
        List<Link> broken = new ArrayList<>();
        if (PgConnections.rows(
                        connection(),
                        "SELECT 1 FROM pg_proc WHERE proname = 'citus_check_cluster_node_health'")
                .isEmpty()) {
            return broken;
        }
        try (Statement statement = routine();
                ResultSet row =
                        statement.executeQuery(
                                "SELECT * FROM citus_check_cluster_node_health() WHERE NOT result")) {
            while (row.next()) {
                broken.add(
                        new Link(
                                new NodeAddress(row.getString(1), row.getInt(2)),
                                new NodeAddress(row.getString(3), row.getInt(4))));
            }
        }
        return broken;
    }

    private Statement routine() throws SQLException {
        Statement statement = connection().createStatement();
        routine = statement;
        return statement;
    }

    /** Cancels work that can wait, if any is running. The only call that other threads may make. */
    void cancelRoutine() {
        Statement running = routine;
        try {
            if (running != null && !running.isClosed()) {
                running.cancel();
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't cancel a change of pg_dist_node, so a worker's change of primary waits for it");
        }
    }

    static String sql(NodeChange change, Duration cooldown) {
        return switch (change) {
            case NodeChange.Add(int group, var address, var role)
                    when group == CitusNode.COORDINATOR && role == NodeRow.Role.PRIMARY ->
                    "SELECT citus_set_coordinator_host(%s, 'primary', 'default')"
                            .formatted(sql(address));
            case NodeChange.Add(int group, var address, var role) ->
                    "SELECT citus_add_node(%s, %s, '%s', 'default')"
                            .formatted(sql(address), group, role.name().toLowerCase(Locale.ROOT));
            case NodeChange.Move(var row, var to) ->
                    "SELECT citus_update_node(%s, %s, true, %s)"
                            .formatted(row.id(), sql(to), cooldown.toMillis());
            case NodeChange.Remove(var row) ->
                    "SELECT citus_remove_node(%s)".formatted(sql(row.address()));
        };
    }

    private static String sql(NodeAddress address) {
        return RoleSql.literal(address.host()) + ", " + address.port();
    }

    private Connection connection() throws SQLException {
        Connection open = connection;
        if (open == null) {
            // no statement limit: adding a worker copies the metadata of all shards
            open = database.connect(Duration.ZERO);
            connection = open;
            try (Statement statement = open.createStatement()) {
                statement.execute(
                        "SET citus.node_connection_timeout = '5s'; SET lock_timeout = "
                                + ROUTINE_LOCK_LIMIT.toMillis());
            }
        }
        return open;
    }

    /** Rolls an open transaction back. The next call connects again. */
    @Override
    public void close() {
        PgConnections.closeQuietly(connection);
        connection = null;
    }
}
