package io.kumki.ctl.citus;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The metadata of Citus on the coordinator's primary. Failures are {@link CtlException}s. */
final class Coordinator implements AutoCloseable {

    /** Planning a rebalance measures every shard. The moves themselves run in the background. */
    private static final Duration STATEMENT_LIMIT = Duration.ofMinutes(10);

    /** Reference tables (repmodel t) have a copy on every node, so they aren't counted. */
    private static final String NODES =
            """
            SELECT groupid, nodename, nodeport, noderole = 'primary', isactive, shouldhaveshards,
                   (SELECT count(*) FROM pg_dist_placement p
                    JOIN pg_dist_shard USING (shardid) JOIN pg_dist_partition USING (logicalrelid)
                    WHERE p.groupid = n.groupid AND repmodel <> 't')
            FROM pg_dist_node n ORDER BY groupid, noderole, nodename, nodeport
            """;

    /** A row of {@code pg_dist_node}, with the number of shards in its group. */
    record Node(
            int group,
            String host,
            int port,
            boolean primary,
            boolean active,
            boolean takesShards,
            long shards) {

        boolean is(Member member) {
            return ServerAddress.of(member)
                    .filter(address ->
                            HostSpelling.same(address.host(), host) && address.port() == port)
                    .isPresent();
        }
    }

    private final MemberName leader;
    private final Connection connection;

    private Coordinator(MemberName leader, Connection connection) {
        this.leader = leader;
        this.connection = connection;
    }

    static Coordinator connect(Formation formation, Groups groups) {
        return connect(formation, groups, STATEMENT_LIMIT);
    }

    static Coordinator connect(Formation formation, Groups groups, Duration statementLimit) {
        Member leader =
                groups.view(0)
                        .leaderMember()
                        .orElseThrow(() ->
                                new CtlException(
                                        "the coordinator (group 0) has no leader. See kumkictl why --group 0"));
        try {
            return new Coordinator(leader.name(), formation.login(statementLimit).connect(leader));
        } catch (SQLException e) {
            throw new CtlException(
                    "can't connect to the coordinator "
                            + leader.name()
                            + " as postgresql.authentication.superuser or PGUSER: "
                            + Sql.message(e),
                    e);
        }
    }

    List<Node> nodes() {
        return rows(
                row ->
                        new Node(
                                row.getInt(1),
                                row.getString(2),
                                row.getInt(3),
                                row.getBoolean(4),
                                row.getBoolean(5),
                                row.getBoolean(6),
                                row.getLong(7)),
                NODES);
    }

    Optional<Node> primary(int group) {
        return nodes().stream().filter(node -> node.group() == group && node.primary()).findFirst();
    }

    void setTakesShards(Node node, boolean takes) {
        call(
                "SELECT citus_set_node_property(?, ?, 'shouldhaveshards', ?)",
                node.host(),
                node.port(),
                takes);
    }

    /** If the work fails, closing the connection rolls it back. */
    <T> T inTransaction(Supplier<T> work) {
        try {
            connection.setAutoCommit(false);
            T result = work.get();
            connection.commit();
            connection.setAutoCommit(true);
            return result;
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** Returns the first value of the result. */
    Optional<String> call(String sql, Object... arguments) {
        try {
            return Sql.value(connection, sql, arguments);
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** For a statement without a result. */
    void execute(String sql) {
        try {
            Sql.execute(connection, sql);
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    <T> List<T> rows(Sql.RowReader<T> reader, String sql, Object... arguments) {
        try {
            return Sql.rows(connection, reader, sql, arguments);
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    private CtlException failed(SQLException cause) {
        return new CtlException(
                "on the coordinator "
                        + leader
                        + ": "
                        + Sql.message(cause)
                                .replace(
                                        "shard_transfer_mode to 'force_logical' or 'block_writes'",
                                        "option --shard-transfer-mode to force_logical or block_writes"),
                cause);
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException e) {
            throw failed(e);
        }
    }
}
