package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ReportPhrases;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One visit from the coordinator to the primary of every group. It copies the roles' passwords, and
 * looks for work that doesn't end. A check that can't run is a symptom too. Calls block.
 */
final class GroupInspection implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupInspection.class);

    private static final Duration SQL_LIMIT = Duration.ofSeconds(5);

    /** Longer than a restart of a worker usually takes. */
    private static final Duration UNREACHED = Duration.ofSeconds(10);

    /** Citus tries every five seconds, and may first wait for a dead machine. */
    private static final Duration BEHIND = Duration.ofSeconds(30);

    private static final Duration STALLED = Duration.ofMinutes(1);
    private static final Duration BLOCKED = Duration.ofMinutes(5);

    /**
     * @param condition in SQL
     */
    private record Check(String condition, String text, Duration patience) {}

    private static final List<Check> OF_PRIMARIES =
            List.of(
                    new Check(
                            """
                            EXISTS (SELECT FROM pg_prepared_xacts WHERE database = current_database() AND gid ~ '^citus_'
                              AND prepared < now() - interval '90 s')
                            """,
                            "a transaction of Citus has been prepared for over 90 s, and holds its locks. The first number of its gid in pg_prepared_xacts is the group that began it. That group's agent completes it once both groups can commit and reach each other",
                            Duration.ZERO),
                    new Check(
                            """
                            EXISTS (SELECT FROM pg_subscription s JOIN pg_stat_subscription ON subid = s.oid
                              WHERE s.subname ~ '^citus_shard_' AND subenabled AND received_lsn IS NULL)
                            """,
                            "a shard move is stuck, because its subscription in this group receives nothing. Read this group's PostgreSQL log, and check max_logical_replication_workers and max_worker_processes",
                            STALLED),
                    new Check(
                            """
                            EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'
                              AND (backend_type = 'walsender' AND application_name ~ '^citus_'
                                   OR pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 13)))
                            """,
                            "a shard move has been waiting for another transaction for five minutes. Find that transaction in citus_lock_waits, and end it",
                            BLOCKED));

    private static final List<Check> OF_JOBS =
            List.of(
                    new Check(
                            "EXISTS (SELECT FROM pg_dist_background_task WHERE status = 'runnable' AND retry_count >= 3)",
                            "a shard move keeps failing. The column message of pg_dist_background_task has the error, and SELECT citus_rebalance_stop() ends the job",
                            Duration.ZERO),
                    new Check(
                            """
                            EXISTS (SELECT FROM pg_dist_background_task WHERE status = 'runnable' AND coalesce(not_before < now(), true))
                            AND NOT EXISTS (SELECT FROM pg_dist_background_task WHERE status = 'running')
                            """,
                            "Citus doesn't start the next shard move. Read the coordinator's PostgreSQL log, and check max_worker_processes",
                            STALLED));

    private final CitusDatabase database;
    private final SortedMap<Integer, Connection> primaries = new TreeMap<>();
    private final List<Symptom> symptoms = new ArrayList<>();
    private List<NodeRow> rows = List.of();

    GroupInspection(CitusDatabase database) {
        this.database = database;
    }

    /** Everything but the query through Citus, which may wait for a dead machine. */
    void visit() {
        try {
            Connection local = PgConnections.open(database.local(), SQL_LIMIT);
            primaries.put(CitusNode.COORDINATOR, local);
            Sql.value(local, "SELECT set_config('jit', 'off', false)");
            rows = NodeTable.rows(local);
            run(OF_PRIMARIES, CitusNode.COORDINATOR, local);
            if (Sql.value(local, "SELECT to_regclass('pg_dist_background_task')").isPresent()) {
                run(OF_JOBS, CitusNode.COORDINATOR, local);
            }
            rows.stream()
                    .filter(row -> row.group() != CitusNode.COORDINATOR)
                    .filter(row -> row.role() == NodeRow.Role.PRIMARY && row.active())
                    .forEach(worker -> visit(worker, local));
        } catch (SQLException e) {
            unchecked(CitusNode.COORDINATOR, e);
        }
    }

    private void visit(NodeRow worker, Connection local) {
        if (worker.metadata() == NodeRow.Metadata.BEHIND) {
            add(
                    worker.group(),
                    "it lacks the current metadata, so Citus refuses schema changes. The coordinator's PostgreSQL log says why Citus can't send it",
                    BEHIND);
        }
        try {
            Connection connection = PgConnections.open(database.at(worker.address()), SQL_LIMIT);
            primaries.put(worker.group(), connection);
            run(OF_PRIMARIES, worker.group(), connection);
            if (worker.metadata() == NodeRow.Metadata.NONE) {
                // it connects to no other node
                return;
            }
            List<String> roles = new Authinfo(connection).copyFrom(new Authinfo(local));
            if (!roles.isEmpty()) {
                LOG.atInfo()
                        .addKeyValue("group", worker.group())
                        .addKeyValue("roles", roles)
                        .log("copied passwords from the coordinator's pg_dist_authinfo");
            }
        } catch (SQLException e) {
            PgConnections.closeQuietly(primaries.remove(worker.group()));
            unchecked(worker.group(), e);
        }
    }

    /** Call this after {@link #visit}. */
    void endOrphans(SortedMap<Integer, ClusterView> groups) {
        try {
            new OrphanedSessions(database, rows, groups).end(primaries);
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", CitusDatabase.oneLine(e))
                    .log(
                            "can't end the sessions that a lost Citus node may have left; trying again");
        }
    }

    void query() {
        try {
            new CitusProbes(database)
                    .unreachedGroups()
                    .forEach((group, error) ->
                            symptoms.add(
                                    new Symptom(
                                            ReportPhrases.about(group)
                                                    + "the coordinator's queries don't reach it. Check its primary and pg_hba.conf, and the coordinator's pg_dist_authinfo and citus.node_conninfo",
                                            error,
                                            UNREACHED)));
        } catch (SQLException e) {
            symptoms.add(
                    new Symptom(
                            "a query to all groups fails", CitusDatabase.oneLine(e), UNREACHED));
        }
    }

    List<Symptom> symptoms() {
        return List.copyOf(symptoms);
    }

    private void run(List<Check> checks, int group, Connection connection) throws SQLException {
        for (Check check : checks) {
            if (Sql.value(connection, "SELECT 1 WHERE " + check.condition()).isPresent()) {
                add(group, check.text(), check.patience());
            }
        }
    }

    private void unchecked(int group, SQLException e) {
        symptoms.add(
                new Symptom(
                        ReportPhrases.about(group)
                                + "its transactions and shard moves can't be checked",
                        CitusDatabase.oneLine(e),
                        BEHIND));
    }

    private void add(int group, String text, Duration patience) {
        symptoms.add(new Symptom(ReportPhrases.about(group) + text, "", patience));
    }

    @Override
    public void close() {
        primaries.values().forEach(PgConnections::closeQuietly);
    }
}
