package io.kumki.agent.features.health;

import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Question;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the databases, roles and subscriptions whose commits wait for no standby. */
final class AsynchronousCommits {

    private static final int MOST_NAMED = 5;

    /**
     * The verdict has the server's own value from the agent's session. So the file counts here only
     * if a setting for the agent's role or database hides it there.
     */
    private static final String PLACES =
            """
            SELECT place FROM (
              SELECT coalesce(nullif(concat_ws(' in ', 'the role ' || rolname, 'the database ' || datname), ''), 'all roles'),
                     split_part(setting, '=', 2)
              FROM pg_db_role_setting CROSS JOIN unnest(setconfig) setting
              LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase
              WHERE starts_with(setting, 'synchronous_commit=')
              UNION ALL
              (SELECT 'the server', f.setting FROM pg_file_settings f, pg_settings s
               WHERE s.name = 'synchronous_commit' AND s.source ~ 'user|database' AND lower(f.name) = s.name
               ORDER BY seqno DESC LIMIT 1)) found (place, value)
            WHERE lower(value) IN ('off', 'local', 'false', 'no', '0') ORDER BY 1
            """;

    /**
     * Those that a user has exempted from the check for a gap. pglogical names each origin after
     * its slot, and its value {@code on} means {@code local}.
     */
    private static final String SUBSCRIPTIONS =
            """
            SELECT format('the subscription %I in the database %I', subname, datname) FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
            WHERE subenabled AND lower(subsynccommit) = 'local'
            UNION ALL SELECT 'pglogical''s subscription ' || roname FROM pg_replication_origin
            WHERE starts_with(roname, 'pgl_') AND current_setting('pglogical.synchronous_commit', true) = 'on'
            ORDER BY 1
            """;

    private AsynchronousCommits() {}

    /** Call this only on a primary in a synchronous mode. */
    static List<Finding> of(Connection connection) throws SQLException {
        return Stream.of(
                        finding(
                                Sql.column(connection, PLACES),
                                "so a failover can lose those commits",
                                "Reset it with ALTER DATABASE or ALTER ROLE. A transaction that may be lost can use SET LOCAL."),
                        finding(
                                Sql.column(connection, SUBSCRIPTIONS),
                                "so a failover can lose rows that the publisher won't send again",
                                "Run ALTER SUBSCRIPTION NAME SET (synchronous_commit = off), so that Kumki manages it. For pglogical, remove the setting pglogical.synchronous_commit."))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Finding> finding(List<String> places, String effect, String remedy) {
        if (places.isEmpty()) {
            return Optional.empty();
        }
        String named =
                String.join(", ", places.stream().limit(MOST_NAMED).toList())
                        + (places.size() > MOST_NAMED
                                ? " and " + (places.size() - MOST_NAMED) + " more"
                                : "");
        return Optional.of(
                Finding.Check.parameters
                        .warning(
                                "synchronous_commit is off or local for " + named + ", " + effect,
                                remedy)
                        .answers(Question.Answer.at_risk, Question.failover)
                        .openly(
                                "a failover can lose some commits, because synchronous_commit is off for them"));
    }
}
