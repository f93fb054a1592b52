package io.kumki.agent.features.subscriptions;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.Situation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primary's work for its subscriptions, on threads of its own.
 *
 * <p>{@link CommitModes} keeps a subscription from confirming rows that a standby lacks, while that
 * is affordable. {@link PromotionHold} disables the others when a standby takes over, and {@link
 * GapCheck} enables those that lack nothing. All three read shared catalogs, so the number of
 * databases costs nothing.
 */
public final class Subscriptions {

    private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);

    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /** Most servers have no subscription. */
    private static final Duration WITHOUT_ANY = Duration.ofSeconds(15);

    /** Each subscription has an origin. */
    private static final String ANY =
            "SELECT FROM pg_replication_origin WHERE NOT pg_is_in_recovery() LIMIT 1";

    private final Supplier<PostgresConfig> configuration;
    private final Predicate<String> mayFindRows;
    private final CommitModes modes;
    private final PeriodicWork looks =
            new PeriodicWork(
                    Background.virtual("subscriptions"),
                    LOG,
                    "can't read or adjust the subscriptions' synchronous_commit; trying again");
    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.virtual("subscription-gaps"),
                    LOG,
                    "a subscription stays disabled until its publisher shows that it has no gap; trying again");
    private volatile boolean any;

    /**
     * @param configuration called on the loop's context
     * @param mayFindRows tries a query without a login
     */
    public Subscriptions(
            Supplier<PostgresConfig> configuration,
            Predicate<String> mayFindRows,
            LongSupplier nanoClock) {
        this.configuration = configuration;
        this.mayFindRows = mayFindRows;
        this.modes = new CommitModes(nanoClock);
    }

    /** Doesn't block. It also runs in maintenance mode, because a load may rise at any time. */
    public void afterTurn(Situation s) {
        if (s.iHoldKey() && s.server().primary() && s.ongoing().isEmpty()) {
            PostgresConfig config = configuration.get();
            looks.startIfDue(any ? INTERVAL : WITHOUT_ANY, () -> look(config));
        } else {
            looks.makeDue();
        }
    }

    private void look(PostgresConfig config) throws SQLException, InterruptedException {
        if (!any && !mayFindRows.test(ANY)) {
            return;
        }
        Target server = Target.local(config, "subscriptions");
        try (Connection connection = PgConnections.open(server, HeldSubscriptions.LIMIT)) {
            any = Sql.exists(connection, ANY);
            if (!any) {
                return;
            }
            if (!HeldSubscriptions.read(connection).isEmpty()) {
                checks.startIfDue(Duration.ZERO, new GapCheck(config)::run);
            }
            modes.adjust(connection, server);
        }
    }
}
