package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The work that extensions start by themselves in restored data: pglogical's subscriptions, and
 * pg_cron's jobs. It changes their tables directly, because their libraries may not be loaded.
 * Calls block.
 */
final class ExtensionWorkers {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1";

    private ExtensionWorkers() {}

    /** Work in one database. It returns sentences for the operator. */
    @FunctionalInterface
    interface Step {
        List<String> run(Connection connection, String database) throws SQLException;
    }

    /** A database that can't be opened runs no worker, and mustn't fail a recovery. */
    static List<String> inEachDatabase(PgConnections.Target server, Step step) throws SQLException {
        List<String> names;
        try (Connection connection = PgConnections.openPatiently(server, LIMIT)) {
            names = Sql.column(connection, DATABASES);
        }
        List<String> sentences = new ArrayList<>();
        for (String database : names) {
            Connection opened;
            try {
                opened = PgConnections.openPatiently(server.to(database), LIMIT);
            } catch (SQLException e) {
                sentences.add(
                        "The database "
                                + database
                                + " wasn't searched for subscriptions and jobs: "
                                + Sql.message(e)
                                + ".");
                continue;
            }
            try (Connection connection = opened) {
                // the tables' triggers would need the extension's library
                Sql.execute(connection, "SET session_replication_role = replica");
                sentences.addAll(step.run(connection, database));
            }
        }
        return sentences;
    }

    static List<String> disableSubscriptions(Connection connection, String database)
            throws SQLException {
        List<String> names =
                has(connection, "pglogical")
                        ? Sql.column(
                                connection,
                                "WITH off AS (UPDATE pglogical.subscription SET sub_enabled = false WHERE sub_enabled RETURNING sub_name) TABLE off ORDER BY 1")
                        : List.of();
        return names.isEmpty()
                ? List.of()
                : List.of(
                        "These subscriptions of pglogical in the database "
                                + database
                                + " are disabled: "
                                + String.join(", ", names)
                                + ".");
    }

    /**
     * For a copy that runs beside its source. Dropping a subscription would otherwise drop the
     * source's slot, and a local job would connect to the source's port.
     */
    static List<String> detach(Connection connection, String database, int port)
            throws SQLException {
        List<String> sentences = new ArrayList<>(disableSubscriptions(connection, database));
        if (has(connection, "pglogical")) {
            Sql.execute(
                    connection,
                    "UPDATE pglogical.subscription SET sub_slot_name = 'kumki_clone_' || sub_id");
        }
        if (has(connection, "pg_cron")) {
            Sql.execute(
                    connection,
                    "UPDATE cron.job SET nodeport = "
                            + port
                            + " WHERE nodename ~ '^(localhost|127[.].*|::1|/.*|)$'");
            List<String> jobs =
                    Sql.column(
                            connection,
                            "WITH off AS (UPDATE cron.job SET active = false WHERE active RETURNING jobid) SELECT jobid FROM off ORDER BY 1");
            if (!jobs.isEmpty()) {
                sentences.add(
                        "The jobs of pg_cron are off. To turn them on, run this in the database "
                                + database
                                + ": UPDATE cron.job SET active = true WHERE jobid IN ("
                                + String.join(", ", jobs)
                                + ").");
            }
        }
        return sentences;
    }

    private static boolean has(Connection connection, String extension) throws SQLException {
        return Sql.exists(
                connection, "SELECT FROM pg_extension WHERE extname = " + Sql.literal(extension));
    }
}
