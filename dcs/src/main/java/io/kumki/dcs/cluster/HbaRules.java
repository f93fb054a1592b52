package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds {@code pg_hba} rules that certainly lock a role out. Where the answer depends on something
 * unknown here, such as a client's address, a group or an included file, the role counts as
 * admitted.
 */
public final class HbaRules {

    /** A comment, or a field: quoted and plain parts, where a comma continues a list. */
    private static final Pattern FIELD =
            Pattern.compile("#.*|(?:\"[^\"]*+\"|,\\s*+|[^\\s\",#]++)++");

    private static final String REPLICATION = "replication";

    /** How a role may connect. */
    public enum Transport {
        TCP,
        TCP_OR_SOCKET
    }

    private enum Match {
        NO,
        MAYBE,
        YES
    }

    private final List<?> lines;

    /**
     * @param lines the configured rules. Without any, the agent leaves {@code pg_hba.conf} alone
     */
    public HbaRules(List<?> lines) {
        this.lines = lines;
    }

    /** The findings that hold whatever the roles are called, for a dynamic configuration. */
    public List<String> findings() {
        List<String> findings = new ArrayList<>();
        if (locksOutReplication(Optional.empty())) {
            findings.add(
                    "postgresql.pg_hba: no rule admits replication over TCP, so standbys can't"
                            + " connect; add one such as 'host replication USER NETWORK scram-sha-256'");
        }
        if (locksOut(Optional.empty(), Optional.empty(), Transport.TCP_OR_SOCKET)) {
            findings.add(
                    "postgresql.pg_hba: no rule admits a connection to a database, so the agent"
                            + " can't check its server; add one for the superuser");
        }
        return findings;
    }

    /**
     * Whether physical replication over TCP is refused.
     *
     * @param role empty for every role
     */
    public boolean locksOutReplication(Optional<String> role) {
        return refuses(
                name ->
                        name.equals(REPLICATION)
                                ? Match.YES
                                : name.startsWith("@") ? Match.MAYBE : Match.NO,
                role,
                Transport.TCP);
    }

    /** Whether ordinary connections are refused. An empty database or role stands for every one. */
    public boolean locksOut(Optional<String> database, Optional<String> role, Transport transport) {
        return refuses(
                name ->
                        switch (name) {
                            case REPLICATION -> Match.NO;
                            case "sameuser", "samerole", "samegroup" -> Match.MAYBE;
                            default -> named(name, database);
                        },
                role,
                transport);
    }

    private boolean refuses(
            Function<String, Match> database, Optional<String> role, Transport transport) {
        Set<String> rejected = new TreeSet<>();
        if (transport == Transport.TCP) {
            rejected.add("local");
        }
        for (String line : lines.stream().map(String::valueOf).flatMap(String::lines).toList()) {
            List<String> rule = fields(line);
            if (rule.isEmpty()) {
                continue;
            }
            if (rule.size() < 4 || line.endsWith("\\")) {
                return false; // an include, a continued line, or an error that PostgreSQL reports
            }
            Match databases = best(rule.get(1), database);
            Match roles = best(rule.get(2), name -> named(name, role));
            if (databases == Match.NO || roles == Match.NO) {
                continue;
            }
            String address = rule.getFirst().equals("local") ? "local" : rule.get(3);
            if (!rule.getLast().equals("reject")) {
                if (!covered(address, rejected)) {
                    return false;
                }
            } else if (databases == Match.YES
                    && roles == Match.YES
                    && (rule.getFirst().equals("local")
                            || (rule.getFirst().equals("host") && rule.size() == 5))) {
                rejected.add(address);
            }
        }
        return !lines.isEmpty();
    }

    private static boolean covered(String address, Set<String> rejected) {
        return rejected.contains(address)
                || (!address.equals("local") && rejected.contains("all"))
                || (address.contains(":") && rejected.contains("::/0"))
                || (address.matches("[0-9./]+") && rejected.contains("0.0.0.0/0"));
    }

    private static List<String> fields(String line) {
        return FIELD.matcher(line)
                .results()
                .map(MatchResult::group)
                .filter(field -> !field.startsWith("#"))
                .toList();
    }

    private static Match best(String list, Function<String, Match> match) {
        return Arrays.stream(list.split(",\\s*", -1)).map(match).max(Enum::compareTo).orElseThrow();
    }

    private static Match named(String entry, Optional<String> wanted) {
        String name = entry.replace("\"", "");
        if (entry.equals("all") || wanted.filter(name::equals).isPresent()) {
            return Match.YES;
        }
        // a group, a file, a regular expression, or a part of a quoted name with a comma
        boolean indirect =
                name.startsWith("+")
                        || name.startsWith("@")
                        || name.startsWith("/")
                        || entry.startsWith("\"") != entry.endsWith("\"");
        return indirect || wanted.isEmpty() ? Match.MAYBE : Match.NO;
    }
}
