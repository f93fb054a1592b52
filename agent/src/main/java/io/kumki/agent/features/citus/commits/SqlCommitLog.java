package io.kumki.agent.features.citus.commits;

import io.kumki.common.sql.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The commit log in one database of the local primary. It reaches other nodes through Citus, so it
 * needs no access that Citus doesn't have.
 */
final class SqlCommitLog implements CommitLog {

    /** One node that hangs delays the others by this. */
    private static final Duration STEP_LIMIT = Duration.ofSeconds(10);

    /**
     * The node's group, the number of nodes in its metadata, and the prepared parts of one other
     * group. On another node, the database's owner chooses the search path, so all names are
     * qualified.
     */
    private static final String PARTS =
            """
            SELECT pg_catalog.concat_ws(' ', (SELECT groupid FROM pg_catalog.pg_dist_local_group %s),
                (SELECT pg_catalog.count(*) FROM pg_catalog.pg_dist_node),

                (SELECT pg_catalog.string_agg(gid, ' ') FROM pg_catalog.pg_prepared_xacts
                  WHERE pg_catalog.nameeq(database, pg_catalog.current_database())
                    AND pg_catalog.starts_with(gid, 'citus_%d_')))
            """;

    /**
     * A part's name has its group, its process, its transaction's number and its connection. That
     * process may work for another node, as a distributed procedure does. If Citus doesn't list it,
     * the lock on the records shows whether it commits.
     */
    private static final String ABANDONED =
            """
            SELECT part FROM unnest(?) part
             WHERE NOT coalesce(
                (SELECT bool_or(transaction_number::text = split_part(part, '_', 4)) FROM get_all_active_transactions()
                  WHERE process_id::text = split_part(part, '_', 3) AND transaction_number <> 0),
                EXISTS (SELECT FROM pg_locks WHERE pid::text = split_part(part, '_', 3)
                   AND relation = 'pg_dist_transaction'::regclass AND mode = 'RowExclusiveLock'))
            """;

    /** The state of the transaction in another database that a record may belong to. */
    private static final String OUTER_STATE =
            "CASE WHEN coalesce(to_jsonb(t) ->> 'outer_xid', '0') = '0' THEN 'committed' ELSE txid_status((to_jsonb(t) ->> 'outer_xid')::bigint) END";

    private final Connection connection;
    private final int group;

    /**
     * @param connection stays the caller's
     */
    SqlCommitLog(Connection connection) throws SQLException {
        this.connection = connection;
        Sql.execute(
                connection,
                "SET jit = off; SET lock_timeout = '1s'; SET citus.node_connection_timeout = '5s'; SET statement_timeout = "
                        + STEP_LIMIT.toMillis());
        this.group =
                Integer.parseInt(
                        Sql.value(connection, "SELECT groupid FROM pg_dist_local_group")
                                .orElseThrow(
                                        () -> new SQLException("pg_dist_local_group is empty")));
    }

    boolean hasRecords() throws SQLException {
        return Sql.value(connection, "SELECT 1 FROM pg_dist_transaction LIMIT 1").isPresent();
    }

    @Override
    public List<Participant> participants() throws SQLException {
        return Sql.rows(
                connection,
                row ->
                        new Participant(
                                row.getInt(1), row.getString(2), row.getInt(3), row.getBoolean(4)),
                "SELECT groupid, nodename, nodeport, hasmetadata FROM pg_dist_node WHERE noderole = 'primary' AND isactive ORDER BY groupid");
    }

    @Override
    public Records recordsOf(Participant participant) throws SQLException {
        String table = "pg_dist_transaction WHERE groupid = " + participant.group();
        Sql.execute(connection, "BEGIN ISOLATION LEVEL REPEATABLE READ");
        boolean empty;
        try {
            empty = Sql.value(connection, "SELECT 1 FROM " + table + " LIMIT 1").isEmpty();
        } catch (SQLException e) {
            Sql.execute(connection, "ROLLBACK");
            throw e;
        }
        return new Records() {
            @Override
            public boolean isEmpty() {
                return empty;
            }

            @Override
            public void deleteAllBut(Set<String> parts) throws SQLException {
                // records pile up while a group is down
                Sql.execute(connection, "SET LOCAL statement_timeout = 0");
                Sql.execute(
                        connection, "DELETE FROM " + table + " AND gid <> ALL (?)", array(parts));
            }

            @Override
            public void close() throws SQLException {
                // after an error, this rolls back
                Sql.execute(connection, "END");
            }
        };
    }

    @Override
    public Set<String> parts(Participant participant) throws SQLException {
        return partsIn(run(participant, PARTS.formatted("", group)), participant);
    }

    @Override
    public Set<String> confirmedParts(Participant participant) throws SQLException {
        return partsIn(run(participant, confirmed()), participant);
    }

    /**
     * A commit waits for the standbys only if it wrote WAL, which a row lock does. While an earlier
     * try still waits, no second one begins, so they can't use up the connections.
     */
    private String confirmed() {
        return """
        %1$s %2$s FROM pg_catalog.set_config('synchronous_commit', 'on', true)
         WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_stat_activity
            WHERE pg_catalog.texteq(wait_event, 'SyncRep') AND pg_catalog.starts_with(query, '%1$s'))
        """
                .formatted(
                        "/* kumki confirms for group " + group + " */",
                        PARTS.formatted("FOR KEY SHARE", group));
    }

    private Set<String> partsIn(String answer, Participant participant) throws SQLException {
        List<String> words = Arrays.asList(answer.split(" ", -1));
        // a worker without metadata has the coordinator's group, but lists no nodes
        boolean bare = !participant.hasMetadata() && (answer + " ").startsWith("0 0 ");
        if (!bare && !words.getFirst().equals(Integer.toString(participant.group()))) {
            throw new SQLException(
                    answer.isEmpty()
                            ? "its commits wait for a synchronous standby"
                            : "the server at its address belongs to group " + words.getFirst());
        }
        return words.stream()
                .filter(word -> word.matches("citus_\\d+_\\d+_\\d+_\\d+"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public Set<String> abandoned(Set<String> parts) throws SQLException {
        Set<String> ended = among(parts, ABANDONED);
        ended.removeAll(recorded(ended, "IS NOT FALSE", "'in progress'"));
        return ended;
    }

    @Override
    public Set<String> committed(Set<String> parts) throws SQLException {
        return recorded(parts, "IS TRUE", "'committed'");
    }

    private Set<String> recorded(Set<String> parts, String test, String state) throws SQLException {
        return among(
                parts,
                "SELECT gid FROM pg_dist_transaction t WHERE gid = ANY (?) AND (%s = %s) %s"
                        .formatted(OUTER_STATE, state, test));
    }

    private Set<String> among(Set<String> parts, String sql) throws SQLException {
        return parts.isEmpty()
                ? new TreeSet<>()
                : new TreeSet<>(Sql.column(connection, sql, array(parts)));
    }

    @Override
    public void confirm() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(confirmed())) {
            // a wait that was cancelled ends with a warning
            if (!row.next() || statement.getWarnings() != null) {
                throw new SQLException("this server's commits wait for a synchronous standby");
            }
        }
    }

    @Override
    public void finish(Participant participant, String part, boolean commit) throws SQLException {
        run(participant, (commit ? "COMMIT" : "ROLLBACK") + " PREPARED " + Sql.literal(part));
    }

    private String run(Participant participant, String command) throws SQLException {
        record Answer(boolean success, String text) {}
        Answer answer =
                Sql.rows(
                                connection,
                                row -> new Answer(row.getBoolean(1), row.getString(2)),
                                "SELECT success, result FROM master_run_on_worker(ARRAY[?::text], ARRAY[?::int], ARRAY[?::text], false)",
                                participant.host(),
                                participant.port(),
                                command)
                        .getFirst();
        if (!answer.success()) {
            throw new SQLException(answer.text());
        }
        return answer.text();
    }

    private Array array(Set<String> parts) throws SQLException {
        return connection.createArrayOf("text", parts.toArray());
    }
}
