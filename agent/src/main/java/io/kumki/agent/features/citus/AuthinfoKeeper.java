package io.kumki.agent.features.citus;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.Situation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the superuser's row of {@link Authinfo} right on a group's primary. On the loop's context.
 */
final class AuthinfoKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(AuthinfoKeeper.class);

    /** Only a change by hand waits this long. A promotion or a reload starts a check at once. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private static final Duration SQL_LIMIT = Duration.ofSeconds(5);

    private final CitusDatabase database;
    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.virtual("citus-password"),
                    LOG,
                    "can't check the superuser's password in pg_dist_authinfo; trying again");
    private Optional<Credentials> checked = Optional.empty();

    AuthinfoKeeper(CitusDatabase database) {
        this.database = database;
    }

    void afterTurn(Situation s) {
        if (!s.leadsByClock() || !s.couldWrite() || s.ongoing().isPresent()) {
            checked = Optional.empty();
            return;
        }
        Optional<Credentials> now = Optional.of(database.credentials());
        if (checks.startIfDue(now.equals(checked) ? INTERVAL : Duration.ZERO, this::check)) {
            checked = now;
        }
    }

    void check() throws SQLException {
        try (Connection connection = database.connect(SQL_LIMIT)) {
            if (new Authinfo(connection).keepSuperuser(database.credentials())) {
                LOG.atInfo().log("stored the superuser's password in pg_dist_authinfo");
            }
        }
    }
}
