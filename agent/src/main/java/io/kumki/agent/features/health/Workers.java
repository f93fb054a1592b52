package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.subscriptions.HeldSubscriptions;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the primary's writers that aren't clients: subscriptions, and the jobs of pg_cron. Calls
 * block.
 */
final class Workers {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    private static final String SUBSCRIPTIONS =
            """
            SELECT format('%I in the database %s', subname, datname), subenabled FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
            UNION ALL SELECT roname || ' of pglogical', true FROM pg_replication_origin WHERE starts_with(roname, 'pgl_')
            """;

    private static final String CRON_DATABASE =
            "SELECT datname FROM pg_database JOIN pg_settings ON name = 'cron.database_name' AND setting = datname WHERE current_setting('cron.use_background_workers', true) = 'off'";

    /** Nothing deletes old runs, so it reads only the newest ones. */
    private static final String CANNOT_CONNECT =
            """
            SELECT 1 FROM (SELECT DISTINCT ON (jobid) jobid, return_message FROM (
                    SELECT * FROM cron.job_run_details ORDER BY runid DESC LIMIT 100) newest
                WHERE return_message IS NOT NULL ORDER BY jobid, runid DESC) last JOIN cron.job USING (jobid)
            WHERE active AND return_message = 'connection failed'
            """;

    private Workers() {}

    /** All of them lose their place when the data is replaced. */
    static List<String> subscriptions(Connection primary) throws SQLException {
        return Sql.column(
                primary, "SELECT name FROM (" + SUBSCRIPTIONS + ") s (name, enabled) ORDER BY 1");
    }

    private static Finding held(String name, boolean gap) {
        String problem = "the subscription " + name + " is disabled, ";
        return (gap
                        ? Check.slots.critical(
                                problem
                                        + "because a failover or a recovery may have lost rows that its publisher won't repeat",
                                "Compare its tables with the publisher's, or copy them again, and then enable it.")
                        : Check.slots.warning(
                                problem + "until its publisher shows that it has no gap",
                                "If that takes over a minute, the leader's log says why."))
                .openly("a subscription is disabled");
    }

    static List<Finding> of(Connection primary, PostgresConfig config) throws SQLException {
        List<Finding> findings =
                new ArrayList<>(
                        Sql.rows(
                                primary,
                                row -> held(row.getString(1), row.getBoolean(2)),
                                "SELECT name, state = 'gap' FROM ("
                                        + HeldSubscriptions.RECORDS
                                        + ") r ORDER BY 1 LIMIT 10"));
        for (String name :
                Sql.column(
                        primary,
                        "SELECT name FROM ("
                                + SUBSCRIPTIONS
                                + ") s (name, enabled) WHERE NOT enabled AND name NOT IN (SELECT name FROM ("
                                + HeldSubscriptions.RECORDS
                                + ") r) ORDER BY 1 LIMIT 10")) {
            findings.add(
                    Check.slots
                            .note(
                                    "the subscription "
                                            + name
                                            + " is disabled, as after a restore or in a clone",
                                    "Copy its tables again and enable it, or drop it.")
                            .openly("a subscription is disabled"));
        }
        Optional<String> database = Sql.value(primary, CRON_DATABASE);
        if (database.isPresent()) {
            try (Connection inside =
                    PgConnections.open(
                            Target.local(config, "health").to(database.get()), SQL_LIMIT)) {
                if (Sql.exists(
                                inside,
                                "SELECT WHERE to_regclass('cron.job_run_details') IS NOT NULL")
                        && Sql.exists(inside, CANNOT_CONNECT)) {
                    findings.add(
                            Check.parameters.warning(
                                    "jobs of pg_cron fail, because they can't log in",
                                    "Run kumkictl edit-config -p cron.use_background_workers=on, and then kumkictl restart --rolling --pending."));
                }
            }
        }
        return findings;
    }
}
