package io.kumki.agent.features.health;

import io.kumki.agent.postgres.settings.HeldOffAccess;
import io.kumki.common.sql.Sql;
import io.kumki.health.AccessRule;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads the local server's {@code pg_hba.conf} through that server. */
final class LocalAccessRules {

    private static final String FIRST_LINE =
            "SELECT encode(pg_read_binary_file(current_setting('hba_file'), 0, 100, true), 'escape')";

    /** A line that can't be parsed has no type or no method. */
    private static final String RULES =
            """
            SELECT type, database, user_name, coalesce(address, ''), coalesce(netmask, ''), auth_method
              FROM pg_hba_file_rules WHERE type IS NOT NULL AND auth_method IS NOT NULL
            """;

    private LocalAccessRules() {}

    /**
     * The rules for clients. Those for replication, or only for the cluster's own roles, may differ
     * between members. Empty while the agent has replaced the file to block clients.
     */
    static Optional<List<AccessRule>> read(Connection connection, Set<String> ownRoles)
            throws SQLException {
        if (HeldOffAccess.narrowed(Sql.value(connection, FIRST_LINE).stream().toList())) {
            return Optional.empty();
        }
        List<AccessRule> rules =
                Sql.rows(
                        connection,
                        row ->
                                new AccessRule(
                                        row.getString(1),
                                        texts(row.getArray(2)),
                                        texts(row.getArray(3)),
                                        row.getString(4),
                                        row.getString(5),
                                        row.getString(6)),
                        RULES);
        return Optional.of(
                rules.stream()
                        .filter(rule -> !rule.databases().equals(List.of("replication")))
                        .filter(rule -> !ownRoles.containsAll(rule.roles()))
                        .toList());
    }

    private static List<String> texts(Array array) throws SQLException {
        return List.of((String[]) array.getArray());
    }
}
