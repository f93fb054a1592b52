package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.Situation;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leader grant the rewind role what it lacks, before a failover needs it. It checks each
 * minute, on a thread of its own.
 */
public final class RewindGrants {

    private static final Logger LOG = LoggerFactory.getLogger(RewindGrants.class);

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final Supplier<PostgresConfig> configuration;
    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.virtual("rewind-grants"),
                    LOG,
                    "the rewind role's grants can't be checked, so a rewind may fail; the role in postgresql.authentication.rewind must exist");

    /**
     * @param configuration called on the loop's context
     */
    public RewindGrants(Supplier<PostgresConfig> configuration) {
        this.configuration = configuration;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        PostgresConfig config = configuration.get();
        Optional<String> role = config.rewind().username();
        boolean needed =
                config.rejoin().usePgRewind()
                        && role.isPresent()
                        && !role.equals(config.superuser().username());
        boolean leads =
                s.iHoldKey() && s.server().primary() && s.ongoing().isEmpty() && !s.paused();
        if (needed && leads) {
            checks.startIfDue(INTERVAL, () -> grant(config, role.get()));
        } else {
            checks.makeDue();
        }
    }

    private static void grant(PostgresConfig config, String role) throws SQLException {
        if (ConfiguredRoles.completeRewindGrants(config, role)) {
            LOG.atInfo()
                    .addKeyValue("role", role)
                    .log(
                            "granted the rewind role the database and the functions that pg_rewind uses");
        }
    }
}
