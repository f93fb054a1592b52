package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
                isactive AND hasmetadata AND noderole = 'primary', metadatasynced, coalesce(shards, 0), isactive
            FROM pg_dist_node LEFT JOIN (
                SELECT groupid, count(*) AS shards FROM pg_dist_placement
                JOIN pg_dist_shard USING (shardid) JOIN pg_dist_partition USING (logicalrelid)
                WHERE partmethod = 'h' GROUP BY groupid) placed USING (groupid)
            WHERE nodecluster = 'default' AND noderole <> 'unavailable'
            ORDER BY nodeid
            """;

    /**
     * Two such waits end before the default deadlock_timeout, so no client becomes a deadlock's
     * victim.
     */
    private static final Duration BRIEF_WAIT = Duration.ofMillis(400);

    private static final String LOCK_TIMEOUT = "55P03";
    private static final String CANCELLED = "57014";
    private static final String DEADLOCK = "40P01";

    /**
     * The time limit for work that can wait. Adding a worker takes longer, because it copies the
     * metadata of all shards.
     */
    private static final Duration ROUTINE_LIMIT = Duration.ofSeconds(30);

    private static final Duration NEW_WORKER_LIMIT = Duration.ofHours(1);

    /**
     * In its other sync mode, Citus refuses to move a secondary's row, which every failover does.
     */
    private static final String SESSION =
            """
            SET jit = off;
            SET citus.node_connection_timeout = '5s';
            SELECT set_config('citus.metadata_sync_mode', 'transactional', false)
            WHERE current_setting('citus.metadata_sync_mode', true) IS NOT NULL;
            """;

    /** A null result means that the coordinator itself can't reach the first node. */
    private static final String BROKEN_LINKS =
            """
            WITH links AS (SELECT * FROM citus_check_cluster_node_health())
            SELECT from_nodename, from_nodeport, to_nodename, to_nodeport FROM links WHERE NOT result
            UNION SELECT nodename, nodeport, from_nodename, from_nodeport FROM links, pg_dist_node
            WHERE result IS NULL AND groupid = 0 AND noderole = 'primary'
            ORDER BY 1, 2, 3, 4
            """;

    /**
     * The table with the oldest open transaction first. Without reference tables, which Citus can
     * read from any other node.
     */
    private static final String TABLES_OF_GROUP =
            """
            SELECT 'ONLY ' || logicalrelid FROM pg_dist_partition LEFT JOIN (
                SELECT relation, min(xact_start) AS since FROM pg_locks JOIN pg_stat_activity USING (pid)
                WHERE datname = current_database() GROUP BY relation) used ON relation = logicalrelid
            WHERE repmodel <> 't' AND logicalrelid IN (
                SELECT logicalrelid FROM pg_dist_shard JOIN pg_dist_placement USING (shardid)
                WHERE groupid = ?)
            ORDER BY since, logicalrelid
            """;

    private final CitusDatabase database;
    private @Nullable Connection connection;
    private volatile @Nullable Overdue routine;

    /** A connection from one node to another. */
    record Link(NodeAddress from, NodeAddress to) {}

    NodeTable(CitusDatabase database) {
        this.database = database;
    }

    /** The rows include the changes of the open transaction. */
    List<NodeRow> rows() throws SQLException {
        return rows(connection());
    }

    static List<NodeRow> rows(Connection coordinator) throws SQLException {
        return Sql.rows(coordinator, NodeTable::nodeRow, ROWS);
    }

    private static NodeRow nodeRow(ResultSet row) throws SQLException {
        NodeRow.Metadata copy =
                row.getBoolean(7) ? NodeRow.Metadata.CURRENT : NodeRow.Metadata.BEHIND;
        return new NodeRow(
                row.getInt(1),
                row.getInt(2),
                new NodeAddress(row.getString(3), row.getInt(4)),
                row.getBoolean(5) ? NodeRow.Role.PRIMARY : NodeRow.Role.SECONDARY,
                row.getBoolean(6) ? copy : NodeRow.Metadata.NONE,
                row.getLong(8),
                row.getBoolean(9));
    }

    /**
     * Changes a group's primary in a transaction that stays open. Writes to the group wait until
     * {@link #commit} or {@link #close}.
     *
     * @param cooldown after this time, the sessions that are in the way are ended
     * @param idleLimit after this time the server ends the transaction, even if this agent hangs
     */
    void hold(List<NodeChange> moves, Duration cooldown, Duration idleLimit) throws SQLException {
        move(moves, cooldown, idleLimit, cooldown.plus(MOVE_LOCK_MARGIN));
    }

    /**
     * Like {@link #hold}, but reads wait too. Citus's own locks stop only writes, so this also
     * locks the coordinator's tables that have shards in the group. No transaction may be open.
     *
     * <p>A client may need the same locks in another order. So each try waits long only for its
     * first table, and starts over unless the other locks follow quickly. After the cooldown, only
     * writes are held back.
     */
    void holdWithReads(int group, List<NodeChange> moves, Duration cooldown, Duration idleLimit)
            throws SQLException {
        Deadline deadline = Deadline.in(cooldown);
        while (true) {
            try {
                lockTables(group, deadline.left().plus(BRIEF_WAIT), idleLimit);
                move(moves, cooldown, idleLimit, BRIEF_WAIT);
                return;
            } catch (SQLException e) {
                connection().rollback();
                if (deadline.passed() || !isBusy(e)) {
                    LOG.atWarn()
                            .addKeyValue("group", group)
                            .addKeyValue("error", CitusDatabase.oneLine(e))
                            .log(
                                    "can't lock the worker group's tables, so reads may fail while its primary changes");
                    hold(moves, cooldown, idleLimit);
                    return;
                }
            }
        }
    }

    /** Whether a call failed only because other work was in the way. */
    static boolean isBusy(SQLException e) {
        return List.of(LOCK_TIMEOUT, CANCELLED, DEADLOCK).contains(String.valueOf(e.getSQLState()));
    }

    private void lockTables(int group, Duration firstLimit, Duration idleLimit)
            throws SQLException {
        begin(idleLimit, firstLimit);
        List<String> tables =
                Sql.column(connection(), TABLES_OF_GROUP.replace("?", Integer.toString(group)));
        if (tables.isEmpty()) {
            return;
        }
        // a lock that Citus also took on the workers would fail the commit once one of them stops
        Sql.execute(connection(), "SET LOCAL citus.enable_ddl_propagation = off");
        Sql.execute(connection(), "LOCK " + tables.getFirst() + " IN ACCESS EXCLUSIVE MODE");
        Sql.execute(connection(), "SET LOCAL statement_timeout = " + BRIEF_WAIT.toMillis());
        Sql.execute(
                connection(), "LOCK " + String.join(", ", tables) + " IN ACCESS EXCLUSIVE MODE");
        Sql.execute(
                connection(),
                "SET LOCAL statement_timeout = 0; SET LOCAL citus.enable_ddl_propagation = DEFAULT");
    }

    private void move(
            List<NodeChange> moves, Duration cooldown, Duration idleLimit, Duration lockLimit)
            throws SQLException {
        begin(idleLimit, lockLimit);
        int pid = pid();
        Set<String> ended = new HashSet<>();
        try (var _ =
                Overdue.after(
                        cooldown, database, other -> Sessions.endBlockers(other, pid, ended))) {
            for (NodeChange move : moves) {
                Sql.execute(connection(), sql(move));
            }
        }
    }

    /** Continues the open transaction, if there is one. */
    private void begin(Duration idleLimit, Duration lockLimit) throws SQLException {
        connection().setAutoCommit(false);
        Sql.execute(
                connection(),
                "SET LOCAL idle_in_transaction_session_timeout = "
                        + idleLimit.toMillis()
                        + "; SET LOCAL lock_timeout = "
                        + lockLimit.toMillis());
    }

    void commit() throws SQLException {
        connection().commit();
        connection().setAutoCommit(true);
    }

    /** Applies a change that can wait, in a transaction of its own. */
    void apply(NodeChange change) throws SQLException {
        boolean newWorker =
                change instanceof NodeChange.Add add && add.role() == NodeRow.Role.PRIMARY;
        try (var _ = routine(newWorker ? NEW_WORKER_LIMIT : ROUTINE_LIMIT)) {
            connection().setAutoCommit(false);
            if (!(change instanceof NodeChange.Move)) {
                // the workers commit this too, so a failover of the coordinator must not lose it
                Sql.execute(connection(), "SET LOCAL synchronous_commit = on");
            }
            Sql.execute(connection(), sql(change));
            commit();
        }
    }

    /** See {@link Sessions#endMoves}. It doesn't touch the open transaction. */
    void endMoves(int group) {
        try (Connection other = PgConnections.open(database.local(), MOVE_LOCK_MARGIN)) {
            Sessions.endMoves(other, group);
        } catch (SQLException e) {
            // the change of primary matters more, and a move that is stuck is reported
            LOG.atWarn()
                    .addKeyValue("group", group)
                    .addKeyValue("error", CitusDatabase.oneLine(e))
                    .log("can't end the shard moves of a group whose primary changes");
        }
    }

    /**
     * Has every primary connect to every other one. Empty before Citus 11, which can't check that.
     */
    List<Link> brokenLinks() throws SQLException {
        List<Link> broken = new ArrayList<>();
        if (!Sql.exists(
                connection(),
                "SELECT 1 FROM pg_proc WHERE proname = 'citus_check_cluster_node_health'")) {
            return broken;
        }
        try (var _ = routine(ROUTINE_LIMIT);
                Statement statement = connection().createStatement();
                ResultSet row = statement.executeQuery(BROKEN_LINKS)) {
            while (row.next()) {
                broken.add(
                        new Link(
                                new NodeAddress(row.getString(1), row.getInt(2)),
                                new NodeAddress(row.getString(3), row.getInt(4))));
            }
        }
        return broken;
    }

    /** Unlike statement_timeout, this also covers the wait for the workers to prepare. */
    private Overdue routine(Duration limit) throws SQLException {
        int pid = pid();
        Overdue overdue = Overdue.after(limit, database, other -> Sessions.cancel(other, pid));
        routine = overdue;
        return overdue;
    }

    private int pid() throws SQLException {
        return Integer.parseInt(Sql.value(connection(), "SELECT pg_backend_pid()").orElseThrow());
    }

    /** Cancels work that can wait, if any is running. The only call that other threads may make. */
    void cancelRoutine() {
        Overdue running = routine;
        if (running != null) {
            running.hurry();
        }
    }

    static String sql(NodeChange change) {
        return switch (change) {
            case NodeChange.Add(int group, var address, var role)
                    when group == CitusNode.COORDINATOR && role == NodeRow.Role.PRIMARY ->
                    "SELECT citus_set_coordinator_host(%s, 'primary', 'default')"
                            .formatted(sql(address));
            case NodeChange.Add(int group, var address, var role) ->
                    "SELECT citus_add_node(%s, %s, '%s', 'default')"
                            .formatted(sql(address), group, role.name().toLowerCase(Locale.ROOT));
            case NodeChange.Move(var row, var to) ->
                    "SELECT citus_update_node(%s, %s)".formatted(row.id(), sql(to));
            case NodeChange.Remove(var row) ->
                    "SELECT citus_remove_node(%s)".formatted(sql(row.address()));
        };
    }

    private static String sql(NodeAddress address) {
        return Sql.literal(address.host()) + ", " + address.port();
    }

    private Connection connection() throws SQLException {
        Connection open = connection;
        if (open == null) {

            open = database.connect(Duration.ZERO);
            connection = open;
            Sql.execute(open, SESSION + "SET lock_timeout = " + ROUTINE_LOCK_LIMIT.toMillis());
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
