package io.kumki.agent.features.health;

import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Question.Answer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Finds the reasons why a running primary would refuse a client's write. It writes nothing itself.
 */
final class WriteChecks {

    private record Obstacle(String condition, Finding finding) {}

    private static final List<Obstacle> OBSTACLES =
            List.of(
                    new Obstacle(
                            "current_setting('synchronous_standby_names') <> '' AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))",
                            Check.sync
                                    .critical(
                                            "commits wait for a synchronous standby that isn't connected",
                                            "Start that standby, or check synchronous_standby_names.")
                                    .answers(Answer.no, Question.write)),
                    // the agent's own session overrides the value
                    new Obstacle(
                            "(SELECT setting ~* '^(on|t|y|1)' FROM pg_file_settings WHERE name = 'default_transaction_read_only' ORDER BY seqno DESC LIMIT 1)",
                            Check.parameters
                                    .warning(
                                            "default_transaction_read_only is on, so writes fail unless a role or session overrides it",
                                            "Remove it with kumkictl edit-config, or with ALTER SYSTEM RESET.")
                                    .answers(Answer.at_risk, Question.write)
                                    .openly("the primary may refuse writes")),
                    new Obstacle(
                            "(SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend') > current_setting('max_connections')::int - (SELECT sum(setting::int) FROM pg_settings WHERE name IN ('reserved_connections', 'superuser_reserved_connections'))",
                            Check.leader
                                    .critical(
                                            "all connections are in use, so new clients are refused",
                                            "End idle sessions, use the pooler, or raise max_connections.")
                                    .openly("the primary refuses new clients")));

    static final Finding CLIENTS_BLOCKED =
            Check.sync
                    .critical(
                            "it blocks clients until a standby has confirmed its WAL",
                            "Start a standby. See docs/options/synchronous.md.")
                    .answers(Answer.no, Question.write);

    /** Longer than a leader needs to replace a silent standby. */
    private static final String WAITING =
            "SELECT pid || ' ' || query_start FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '10 s'";

    private static final String CONFIRMED =
            "SELECT min(flush_lsn)::text, min(replay_lsn)::text FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')";

    private static final Duration SECOND_LOOK = Duration.ofSeconds(1);

    private WriteChecks() {}

    /** Call this only on a primary. */
    static List<Finding> of(Connection connection) throws SQLException, InterruptedException {
        List<Finding> findings = new ArrayList<>();
        for (Obstacle obstacle : OBSTACLES) {
            Sql.value(connection, "SELECT 1 WHERE " + obstacle.condition())
                    .ifPresent(_ -> findings.add(obstacle.finding()));
        }
        if (findings.stream().noneMatch(one -> one.check() == Check.sync)
                && commitsHang(connection)) {
            findings.add(
                    Check.sync
                            .critical(
                                    "commits wait for a synchronous standby that is connected, but confirms nothing",
                                    "Repair or stop that standby. kumkictl list shows which one it is.")
                            .answers(Answer.no, Question.write));
        }
        return findings;
    }

    /** A long statement also waits for a moment at its commit, so this looks twice. */
    private static boolean commitsHang(Connection connection)
            throws SQLException, InterruptedException {
        List<String> waiting = Sql.column(connection, WAITING);
        if (waiting.isEmpty()) {
            return false;
        }
        List<Optional<String>> before = Sql.textRows(connection, CONFIRMED).getFirst();
        Deadline.in(SECOND_LOOK).pause(SECOND_LOOK);
        List<Optional<String>> after = Sql.textRows(connection, CONFIRMED).getFirst();
        return !Collections.disjoint(waiting, Sql.column(connection, WAITING))
                && (before.getFirst().equals(after.getFirst())
                        || before.getLast().equals(after.getLast()));
    }
}
