package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the transactions that a dead node has left on a primary, with their locks. Keepalives don't
 * find them all, because Linux sends none while an answer is unacknowledged. Calls block.
 *
 * <p>Citus names each of its sessions after the node and the process that it works for. A session
 * is an orphan if no server of that node's group has the process. Standbys count, because they run
 * queries too. Idle sessions are left to the keepalives: they hold no locks, and those of a new
 * worker's daemon name the wrong node.
 */
record OrphanedSessions(
        CitusDatabase database, List<NodeRow> rows, SortedMap<Integer, ClusterView> groups) {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedSessions.class);

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    /** A global process ID is the node's ID times this, plus the process ID. */
    private static final long NODE_FACTOR = 10_000_000_000L;

    private static final String SESSIONS =
            """
            SELECT pid, application_name, substring(application_name FROM '=([0-9]+)$')::bigint,
                   extract(epoch FROM now() - xact_start), xact_start::text
            FROM pg_stat_activity
            WHERE datname = current_database() AND xact_start IS NOT NULL
              AND application_name ~ '^citus_[a-z_]+ gpid=[1-9][0-9]{10,17}$'
            """;

    private static final String PROCESSES =
            "SELECT pid, extract(epoch FROM now() - backend_start) FROM pg_stat_activity";

    /** The ages come from two clocks. */
    private static final double SLACK_SECONDS = 5;

    private record Session(int pid, String name, long origin, double ageSeconds, String started) {}

    /** The sessions are read before the processes, so a new session's process is never missed. */
    void end(SortedMap<Integer, Connection> primaries) throws SQLException {
        SortedMap<Integer, List<Session>> sessions = new TreeMap<>();
        for (var primary : primaries.entrySet()) {
            sessions.put(
                    primary.getKey(),
                    Sql.rows(
                            primary.getValue(),
                            row ->
                                    new Session(
                                            row.getInt(1),
                                            row.getString(2),
                                            row.getLong(3),
                                            row.getDouble(4),
                                            row.getString(5)),
                            SESSIONS));
        }
        Map<Integer, Optional<Map<Long, Double>>> processes = new TreeMap<>();
        for (var primary : primaries.entrySet()) {
            int ended = 0;
            for (Session session : sessions.getOrDefault(primary.getKey(), List.of())) {
                if (isOrphan(session, processes) && end(primary.getValue(), session)) {
                    ended++;
                }
            }
            if (ended > 0) {
                LOG.atInfo()
                        .addKeyValue("group", primary.getKey())
                        .addKeyValue("sessions", ended)
                        .log("ended the transactions that a lost Citus node had left");
            }
        }
    }

    private boolean isOrphan(Session session, Map<Integer, Optional<Map<Long, Double>>> processes) {
        return originGroups(session).stream()
                .allMatch(group ->
                        processes
                                .computeIfAbsent(group, this::processes)
                                .filter(ages -> {
                                    Double age = ages.get(session.origin() % NODE_FACTOR);
                                    // a younger process only has the same ID
                                    return age == null
                                            || age + SLACK_SECONDS < session.ageSeconds();
                                })
                                .isPresent());
    }

    /** All groups, if the node's row was removed. */
    private List<Integer> originGroups(Session session) {
        return rows.stream()
                .filter(row -> row.id() == session.origin() / NODE_FACTOR)
                .findFirst()
                .map(row -> List.of(row.group()))
                .orElseGet(() -> List.copyOf(groups.keySet()));
    }

    /** The age of each process ID in seconds. Empty unless all running members have answered. */
    private Optional<Map<Long, Double>> processes(int group) {
        ClusterView view = groups.getOrDefault(group, ClusterView.EMPTY);
        if (GroupLayout.ofRunning(group, view).isEmpty()) {
            return Optional.empty();
        }
        List<NodeAddress> servers = new ArrayList<>();
        for (Member member : view.members().values()) {
            // after a fast failover, the old primary's key remains, but it can't commit any more
            boolean deposed = member.status().primary() && !view.leadership().heldBy(member.name());
            if (member.status().running() && !deposed) {
                NodeAddress.of(member).ifPresent(servers::add);
            }
        }
        Map<Long, Double> ages = new TreeMap<>();
        for (NodeAddress server : servers) {
            try (Connection connection = PgConnections.open(database.at(server), SQL_LIMIT)) {
                Sql.rows(connection, row -> Map.entry(row.getLong(1), row.getDouble(2)), PROCESSES)
                        .forEach(one -> ages.merge(one.getKey(), one.getValue(), Math::max));
            } catch (SQLException e) {
                LOG.atDebug()
                        .addKeyValue("error", CitusDatabase.oneLine(e))
                        .log(
                                "can't read a Citus node's processes, so its sessions on other nodes stay for now");
                return Optional.empty();
            }
        }
        return Optional.of(ages);
    }

    private static boolean end(Connection primary, Session session) throws SQLException {
        return Sql.value(
                        primary,
                        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = ? AND application_name = ? AND xact_start = ?::timestamptz AND "
                                + Sessions.NOT_COMMITTING,
                        session.pid(),
                        session.name(),
                        session.started())
                .isPresent();
    }
}
