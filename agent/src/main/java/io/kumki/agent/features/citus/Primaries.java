package io.kumki.agent.features.citus;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The superuser's connections to the Citus database: on the local primary, and from the coordinator
 * also on the primary of each worker. Calls block.
 */
public final class Primaries implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final SortedMap<Integer, Connection> byGroup = new TreeMap<>();

    private Primaries() {}

    /**
     * @throws SQLException if one can't be reached; the message names its group
     */
    public static Primaries connect(CitusSettings settings, PostgresConfig postgres)
            throws SQLException {
        CitusDatabase database = new CitusDatabase(settings.database(), () -> postgres);
        Primaries all = new Primaries();
        int group = settings.group();
        try {
            Connection local = database.connect(LIMIT);
            all.byGroup.put(group, local);
            if (group == CitusNode.COORDINATOR) {
                for (NodeRow row : NodeTable.rows(local)) {
                    if (row.role() == NodeRow.Role.PRIMARY
                            && row.group() != CitusNode.COORDINATOR) {
                        group = row.group();
                        all.byGroup.put(
                                group, PgConnections.open(database.at(row.address()), LIMIT));
                    }
                }
            }
            return all;
        } catch (SQLException e) {
            all.close();
            throw new SQLException(
                    "can't connect to the primary of group "
                            + group
                            + ": "
                            + CitusDatabase.oneLine(e),
                    e);
        }
    }

    public SortedMap<Integer, Connection> byGroup() {
        return new TreeMap<>(byGroup);
    }

    /** Rolls open transactions back. */
    @Override
    public void close() {
        byGroup.values().forEach(PgConnections::closeQuietly);
    }
}
