package io.kumki.agent.health;

import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Question.Answer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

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

    private WriteChecks() {}

    static List<Finding> of(Connection connection) throws SQLException {
        List<Finding> findings = new ArrayList<>();
        for (Obstacle obstacle : OBSTACLES) {
            Sql.value(
                            connection,
                            "SELECT 1 WHERE NOT pg_is_in_recovery() AND " + obstacle.condition())
                    .ifPresent(_ -> findings.add(obstacle.finding()));
        }
        return findings;
    }
}
