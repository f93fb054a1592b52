package io.kumki.agent.features.subscriptions;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.subscriptions.HeldSubscriptions.Hold;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enables each held subscription whose publisher still has all changes that the data lacks. Calls
 * block.
 *
 * <p>A publisher continues at its slot's confirmed position, or at the subscriber's if that is
 * later. If the slot is ahead, the changes between the two are skipped without an error. There may
 * be none, but neither side can tell.
 */
final class GapCheck {

    private static final Logger LOG = LoggerFactory.getLogger(GapCheck.class);

    private static final String OWN =
            """
            SELECT 'pg_' || s.oid, subname, datname, subenabled, coalesce(subconninfo, ''), coalesce(subslotname, ''),
              format('ALTER SUBSCRIPTION %I ENABLE', subname)
            FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
            """;

    private static final String OF_PGLOGICAL =
            """
            SELECT sub_slot_name, sub_name, current_database(), sub_enabled, if_dsn, sub_slot_name,
              format('SELECT pglogical.alter_subscription_enable(%L)', sub_name)
            FROM pglogical.subscription JOIN pglogical.node_interface ON if_id = sub_origin_if
            """;

    /**
     * @param enable the statement that enables it, in its database
     */
    private record Subscription(
            String origin,
            String name,
            String database,
            boolean enabled,
            Publisher publisher,
            String enable) {}

    private final PostgresConfig config;
    private final Target server;

    GapCheck(PostgresConfig config) {
        this.config = config;
        this.server = Target.local(config, "subscriptions");
    }

    /**
     * @throws IOException if a publisher gave no answer. The others have been asked
     */
    void run() throws SQLException, IOException {
        List<String> failures = new ArrayList<>();
        try (Connection connection = PgConnections.open(server, HeldSubscriptions.LIMIT)) {
            List<Hold> holds = HeldSubscriptions.read(connection);
            List<Subscription> all = subscriptions(connection);
            for (Hold hold : holds) {
                Optional<Subscription> disabled =
                        all.stream()
                                .filter(it -> it.origin().equals(hold.origin()) && !it.enabled())
                                .findAny();
                if (disabled.isEmpty()) {
                    HeldSubscriptions.forget(connection, hold);
                } else if (hold.unchecked()) {
                    try {
                        check(connection, hold, disabled.get());
                    } catch (IOException e) {
                        failures.add(disabled.get().name() + ": " + e.getMessage());
                    }
                }
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException(String.join("; ", failures));
        }
    }

    private List<Subscription> subscriptions(Connection connection) throws SQLException {
        List<Subscription> all = new ArrayList<>(read(connection, OWN));
        for (Target database : HeldSubscriptions.mayHavePglogical(connection, server)) {
            try (Connection inside = PgConnections.open(database, HeldSubscriptions.LIMIT)) {
                if (Sql.exists(inside, "SELECT FROM pg_extension WHERE extname = 'pglogical'")) {
                    all.addAll(read(inside, OF_PGLOGICAL));
                }
            }
        }
        return all;
    }

    private static List<Subscription> read(Connection connection, String sql) throws SQLException {
        return Sql.rows(
                connection,
                row ->
                        new Subscription(
                                row.getString(1),
                                row.getString(2),
                                row.getString(3),
                                row.getBoolean(4),
                                new Publisher(row.getString(5), row.getString(6)),
                                row.getString(7)),
                sql);
    }

    private void check(Connection connection, Hold hold, Subscription subscription)
            throws SQLException, IOException {
        Publisher.Slot slot = subscription.publisher().ask(config);
        if (slot.confirmedLsn().compareTo(hold.appliedLsn()) > 0) {
            HeldSubscriptions.recordGap(connection, hold);
            LOG.atError()
                    .addKeyValue("subscription", subscription.name())
                    .addKeyValue("database", subscription.database())
                    .addKeyValue("applied", hold.appliedLsn())
                    .addKeyValue("confirmed", slot.confirmedLsn())
                    .log(
                            "a subscription stays disabled, because its publisher won't repeat the changes from \"applied\" to \"confirmed\"."
                                    + " Compare its tables with the publisher's, or copy them again, and then enable it");
        } else if (slot.active()) {
            throw new IOException(
                    "its slot is still in use, probably by the former primary's connection");
        } else {
            try (Connection inside =
                    PgConnections.open(
                            server.to(subscription.database()), HeldSubscriptions.LIMIT)) {
                Sql.execute(inside, subscription.enable());
            }
            HeldSubscriptions.forget(connection, hold);
            LOG.atInfo()
                    .addKeyValue("subscription", subscription.name())
                    .addKeyValue("database", subscription.database())
                    .log(
                            "a subscription continues, because its publisher still has all changes that it lacks");
        }
    }
}
