package io.kumki.agent.features.warm;

import io.kumki.common.sql.Sql;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the failures that are part of a server's ordinary life from those that need an operator.
 */
final class Obstacles {

    private static final Logger LOG = LoggerFactory.getLogger(Obstacles.class);

    /**
     * The server is gone, full or stopping, or it cancelled the statement. Or the database or table
     * is locked, dropped or truncated.
     */
    private static final String PASSING = "(08|40|53|55|57|3D|3F)...|42P01|42602|22023";

    private Obstacles() {}

    /** Throws the failure again unless the next attempt is likely to do without it. */
    static void passOver(String database, SQLException failure) throws SQLException {
        if (!String.valueOf(failure.getSQLState()).matches(PASSING)) {
            throw failure;
        }
        LOG.atDebug()
                .addKeyValue("database", database)
                .addKeyValue("error", Sql.message(failure))
                .log("a statement failed, and is left for the next attempt");
    }
}
