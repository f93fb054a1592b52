package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries a quick query on a kept connection. Periodic work that usually finds nothing asks here
 * first, because a login costs an idle agent and its server far more. Thread-safe.
 */
public final class RowCheck {

    private static final Logger LOG = LoggerFactory.getLogger(RowCheck.class);

    private static final Duration WAIT = Duration.ofSeconds(1);

    /** A locked catalog must not keep the connection from its other users. */
    private static final String LIMIT_LOCKS = "SELECT set_config('lock_timeout', '100ms', true); ";

    private final ServerProcess process;
    private final Heartbeat kept;

    public RowCheck(ServerProcess process, Heartbeat kept) {
        this.process = process;
        this.kept = kept;
    }

    /** False only if the server has run the query, and found no row. Blocks. */
    public boolean mayFindRows(String query) {
        Optional<ProcessIdentity> server = process.postmaster();
        try {
            return server.isEmpty()
                    || kept.askIfConnected(server.get(), WAIT, open -> findsRows(open, query))
                            .orElse(true);
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("the kept connection gave no result, so the check logs in");
            return true;
        }
    }

    private static boolean findsRows(Connection connection, String query) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(LIMIT_LOCKS + query)) {
            statement.execute();
            statement.getMoreResults();
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next();
            }
        }
    }
}
