package io.kumki.agent.features.subscriptions;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Disables the subscriptions that may lack rows, until {@link GapCheck} has asked their publishers.
 * Calls block.
 *
 * <p>The same transaction records each one as an unused replication origin, named {@code kumki
 * STATE ORIGIN LSN}. That catalog is shared by all databases and is replicated, so the record
 * outlasts the agent and the next failover.
 */
public final class HeldSubscriptions {

    static final Duration LIMIT = Duration.ofSeconds(10);

    /**
     * The rows {@code (record, state, origin, lsn, name)}. The state is {@code unchecked}, or
     * {@code gap} if the publisher was ahead.
     */
    public static final String RECORDS =
            """
            SELECT roname AS record, split_part(roname, ' ', 2) AS state, split_part(roname, ' ', 3) AS origin, split_part(roname, ' ', 4) AS lsn,
              coalesce((SELECT format('%I in the database %s', subname, datname) FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
                WHERE 'pg_' || s.oid = split_part(roname, ' ', 3)), split_part(roname, ' ', 3) || ' of pglogical') AS name
            FROM pg_replication_origin WHERE roname ~ '^kumki (unchecked|gap) [a-z0-9_]+ [0-9A-F]+/[0-9A-F]+$'
            """;

    /**
     * A standby can't write, and a new primary starts its workers at once. So this waits inside the
     * server, where it is ready long before a worker has reached its publisher. A worker that was
     * faster has moved its origin, which then counts as unknown.
     */
    private static final String BLOCK =
            """
            DO $$ DECLARE held text; BEGIN
              IF NOT EXISTS (SELECT FROM pg_extension WHERE extname = '%s') THEN RETURN; END IF;
              WHILE pg_is_in_recovery() LOOP PERFORM pg_sleep(0.001); COMMIT; END LOOP;
              COMMIT;
              SET LOCAL session_replication_role = replica;
              FOR held IN %s LOOP
                PERFORM pg_replication_origin_drop(record) FROM (%s) r WHERE origin = held;
                PERFORM pg_replication_origin_create(concat_ws(' ', 'kumki unchecked', held, coalesce(
                  (SELECT remote_lsn FROM pg_replication_origin_status
                   WHERE external_id = held AND coalesce(local_lsn, '0/0') <= pg_last_wal_replay_lsn()), '0/0')));
              END LOOP;
              COMMIT;
              %s
            END $$
            """;

    /** One statement for all databases. Citus restarts an interrupted move of a shard itself. */
    private static final String DISABLE =
            """
            UPDATE pg_subscription SET subenabled = false
            WHERE subenabled AND subname !~ '^citus_shard_' AND lower(subsynccommit) NOT IN (SPARED) RETURNING 'pg_' || oid
            """;

    /** With that setting, pglogical commits with {@code local}. It never waits for a standby. */
    private static final String DISABLE_PGLOGICAL =
            """
            UPDATE pglogical.subscription SET sub_enabled = false
            WHERE sub_enabled AND current_setting('pglogical.synchronous_commit', true) IS DISTINCT FROM 'on' RETURNING sub_slot_name
            """;

    /** PostgreSQL's own workers notice the change, but those of pglogical don't. */
    private static final String END_PGLOGICAL =
            """
            PERFORM pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE datname = current_database() AND starts_with(application_name, 'pglogical apply');
            """;

    /** An origin of pglogical has its database's name, or the first 8 characters and a hash. */
    private static final String PGLOGICAL_DATABASES =
            """
            SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND EXISTS (
              SELECT FROM pg_replication_origin WHERE starts_with(roname, 'pgl_' || CASE
                WHEN datname !~ '^[ -~]+$' THEN ''
                ELSE regexp_replace(CASE WHEN length(datname) <= 16 THEN datname || '_' ELSE left(datname, 8) END, '[^a-z0-9]', '_', 'g') END))
            ORDER BY 1
            """;

    private HeldSubscriptions() {}

    /** One statement that disables subscriptions as soon as the server takes writes. */
    record Step(Target database, String sql) {
        void run() throws SQLException {
            try (Connection connection = PgConnections.openPatiently(database, LIMIT)) {
                Sql.execute(connection, sql);
            }
        }
    }

    /**
     * @param record the name of the origin that records it
     * @param origin the subscription's own origin
     * @param appliedLsn the publisher's position up to which the data has the changes
     */
    record Hold(String record, boolean unchecked, String origin, Lsn appliedLsn) {}

    /**
     * @param synchronous whether the server has each commit that waited for a standby
     */
    static List<Step> steps(Connection connection, Target server, boolean synchronous)
            throws SQLException {
        String spared = "'local'" + (synchronous ? ", " + CommitModes.WAITING : "");
        List<Step> steps = new ArrayList<>();
        steps.add(
                new Step(
                        server,
                        BLOCK.formatted(
                                "plpgsql", DISABLE.replace("SPARED", spared), RECORDS, "")));
        for (Target database : mayHavePglogical(connection, server)) {
            steps.add(
                    new Step(
                            database,
                            BLOCK.formatted(
                                    "pglogical", DISABLE_PGLOGICAL, RECORDS, END_PGLOGICAL)));
        }
        return steps;
    }

    static List<Target> mayHavePglogical(Connection connection, Target server) throws SQLException {
        return Sql.column(connection, PGLOGICAL_DATABASES).stream().map(server::to).toList();
    }

    /** For a server that has ended its recovery, and may lack any commit. */
    public static void holdAll(Target server) throws SQLException {
        hold(server, false);
    }

    static void hold(Target server, boolean synchronous) throws SQLException {
        try (Connection connection = PgConnections.openPatiently(server, LIMIT)) {
            for (Step step : steps(connection, server, synchronous)) {
                step.run();
            }
        }
    }

    /** The subscriptions then stay disabled, whatever their publishers say. */
    public static void forgetAll(Target server) throws SQLException {
        try (Connection connection = PgConnections.openPatiently(server, LIMIT)) {
            for (Hold hold : read(connection)) {
                forget(connection, hold);
            }
        }
    }

    static List<Hold> read(Connection connection) throws SQLException {
        return Sql.rows(
                connection,
                row ->
                        new Hold(
                                row.getString(1),
                                row.getString(2).equals("unchecked"),
                                row.getString(3),
                                Lsn.parse(row.getString(4))),
                RECORDS);
    }

    static void forget(Connection connection, Hold hold) throws SQLException {
        Sql.execute(connection, "SELECT pg_replication_origin_drop(?)", hold.record());
    }

    static void recordGap(Connection connection, Hold hold) throws SQLException {
        Sql.execute(
                connection,
                "SELECT pg_replication_origin_drop(?), pg_replication_origin_create(?)",
                hold.record(),
                "kumki gap " + hold.origin() + " " + hold.appliedLsn());
    }
}
