package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.settings.HeldOffAccess;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.health.AccessRule;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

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
    static Optional<List<AccessRule>> read(
            Connection connection, Set<String> ownRoles, PostgresConfig config, boolean primary)
            throws SQLException {
        if (HeldOffAccess.narrowed(Sql.value(connection, FIRST_LINE).stream().toList())) {
            return Optional.empty();
        }
        // a standby's file doesn't show which clients it would admit as the leader
        boolean byRole = config.hasLeadersOwnRules();
        List<HbaLine> leaders = byRole ? HbaLine.parse(config.pgHba()) : List.of();
        boolean includes = leaders.stream().anyMatch(HbaLine::readsOtherFile);
        if (includes && !primary) {
            return Optional.empty();
        }
        List<AccessRule> rules =
                byRole && !includes
                        ? leaders.stream().map(LocalAccessRules::of).toList()
                        : Sql.rows(connection, LocalAccessRules::of, RULES);
        return Optional.of(
                rules.stream()
                        .filter(rule -> !rule.databases().equals(List.of("replication")))
                        .filter(rule -> !ownRoles.containsAll(rule.roles()))
                        .toList());
    }

    /** The texts are interned, because thousands of rules repeat the same few. */
    private static AccessRule of(ResultSet row) throws SQLException {
        return new AccessRule(
                row.getString(1).intern(),
                texts(row.getArray(2)),
                texts(row.getArray(3)),
                row.getString(4).intern(),
                row.getString(5).intern(),
                row.getString(6).intern());
    }

    /** In the form that PostgreSQL's view has. */
    private static AccessRule of(HbaLine line) {
        String mask = line.network().map(network -> network.mask().getHostAddress()).orElse("");
        return new AccessRule(
                line.type(),
                line.databases().stream().map(HbaLine::unquoted).toList(),
                line.roles().stream().map(HbaLine::unquoted).toList(),
                HbaLine.unquoted(line.address()).replaceFirst("/.*", ""),
                mask.replaceFirst("(^|:)0(:0)+$", "::"),
                line.method());
    }

    private static List<String> texts(Array array) throws SQLException {
        return Stream.of((String[]) array.getArray()).map(String::intern).toList();
    }
}
