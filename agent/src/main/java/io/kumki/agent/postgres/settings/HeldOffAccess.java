package io.kumki.agent.postgres.settings;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;

/**
 * The lines of {@code pg_hba.conf} that remain while clients are blocked. They admit only standbys
 * and the cluster's own roles, from the same addresses and by the same methods as before.
 *
 * <p>A line for {@code all} or for several roles is narrowed to the cluster's own roles. Lines that
 * only reject, and those for physical replication, stay as they are. What can't be narrowed (roles
 * by membership, by regular expression, from a file; included files) is left out. That admits no
 * role that its own line wouldn't admit.
 */
public final class HeldOffAccess {

    private static final Set<String> TYPES =
            Set.of("local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc");

    private HeldOffAccess() {}

    /**
     * @param lines of the original file
     * @param ours the cluster's own roles
     */
    public static List<String> of(List<String> lines, SortedSet<String> ours) {
        List<String> left = new ArrayList<>();
        for (HbaLine line : HbaLine.parse(lines)) {
            if (!TYPES.contains(line.type().toLowerCase(Locale.ROOT))
                    || line.roles().isEmpty()
                    || line.afterRoles().isEmpty()) {
                continue;
            }
            if (line.rejects()) {
                left.add(line.text());
                continue;
            }
            if (line.databases().contains("replication")) {
                left.add(written(line, List.of("replication"), line.roles()));
            }
            List<String> databases = without(line.databases(), "replication"::equals);
            List<String> roles =
                    ours.stream()
                            .filter(role -> line.roles().stream().anyMatch(t -> names(t, role)))
                            .map(Sql::identifier)
                            .toList();
            if (!databases.isEmpty() && !roles.isEmpty()) {
                left.add(written(line, databases, roles));
            }
        }
        return left;
    }

    /** Whether these are the lines of a file that blocks clients. */
    public static boolean narrowed(List<String> lines) {
        return !lines.isEmpty() && lines.getFirst().startsWith(ClientGate.FIRST_LINE);
    }

    private static boolean names(String token, String role) {
        return token.equals("all") || token.equals(role) || token.equals(Sql.identifier(role));
    }

    private static String written(HbaLine line, List<String> databases, List<String> roles) {
        return String.join(
                " ",
                line.type(),
                String.join(",", databases),
                String.join(",", roles),
                line.afterRoles());
    }

    private static List<String> without(List<String> tokens, Predicate<String> which) {
        return tokens.stream().filter(which.negate()).toList();
    }
}
