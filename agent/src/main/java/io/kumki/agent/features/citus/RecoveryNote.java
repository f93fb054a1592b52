package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Says that a group's data came from its backups, so it may not fit the other groups. It is kept in
 * that data, in a table that Citus has on each node for facts about it. Calls block.
 *
 * @param point the restore point; empty for the end of the archive
 * @param lastCommit the time of the last commit that the group has, if its WAL showed one
 * @param workers the worker groups that the data knew
 */
public record RecoveryNote(
        Optional<String> point, Optional<String> lastCommit, List<Integer> workers) {

    private static final String WRITE =
            """
            UPDATE pg_dist_node_metadata SET metadata = metadata || jsonb_build_object('kumki_recovery', jsonb_build_object(
                'point', ?::text,
                'last_commit', to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),
                'workers', (SELECT string_agg(groupid::text, ' ') FROM pg_dist_node WHERE noderole = 'primary' AND groupid > 0)))
            RETURNING 1
            """;

    private static final String READ =
            """
            SELECT note ->> 'point', note ->> 'last_commit', coalesce(note ->> 'workers', '')
              FROM (SELECT metadata -> 'kumki_recovery' AS note FROM pg_dist_node_metadata) notes WHERE note IS NOT NULL
            """;

    public RecoveryNote {
        workers = List.copyOf(workers);
    }

    /**
     * @param database the one with the extension, on the server that has just replayed the archive
     */
    public static void write(PgConnections.Target database, Optional<Instant> point)
            throws SQLException {
        try (Connection connection = PgConnections.openPatiently(database, Duration.ofMinutes(1))) {
            Sql.value(connection, WRITE, point.map(Instant::toString).orElse(""));
        }
    }

    static Optional<RecoveryNote> read(Connection connection) throws SQLException {
        return Sql.rows(
                        connection,
                        row ->
                                new RecoveryNote(
                                        Optional.ofNullable(row.getString(1))
                                                .filter(point -> !point.isEmpty()),
                                        Optional.ofNullable(row.getString(2)),
                                        Arrays.stream(row.getString(3).split(" ", -1))
                                                .filter(word -> !word.isEmpty())
                                                .map(Integer::valueOf)
                                                .toList()),
                        READ)
                .stream()
                .findFirst();
    }

    /** Makes the coordinator's note independent of those of the workers. */
    static void forgetWorkers(Connection connection) throws SQLException {
        Sql.value(
                connection,
                "UPDATE pg_dist_node_metadata SET metadata = metadata #- '{kumki_recovery,workers}' RETURNING 1");
    }

    static void remove(Connection connection) throws SQLException {
        Sql.value(
                connection,
                "UPDATE pg_dist_node_metadata SET metadata = metadata - 'kumki_recovery' RETURNING 1");
    }
}
