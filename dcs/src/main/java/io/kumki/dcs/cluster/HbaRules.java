package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Finds {@code pg_hba} rules that certainly lock a role out. Where the answer depends on something
 * unknown here, such as a client's address, a group or an included file, the role counts as
 * admitted.
 */
public final class HbaRules {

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
        for (HbaLine rule :
                HbaLine.parse(
                        lines.stream().map(String::valueOf).flatMap(String::lines).toList())) {
            if (rule.size() < 4) {
                return false; // an include, or an error that PostgreSQL reports
            }
            Match databases = best(rule.databases(), database);
            Match roles = best(rule.roles(), name -> named(name, role));
            if (databases == Match.NO || roles == Match.NO) {
                continue;
            }
            String address = rule.type().equals("local") ? "local" : rule.field(3);
            if (!rule.field(rule.size() - 1).equals("reject")) {
                if (!covered(address, rejected)) {
                    return false;
                }
            } else if (databases == Match.YES
                    && roles == Match.YES
                    && (rule.type().equals("local")
                            || (rule.type().equals("host") && rule.size() == 5))) {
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

    private static Match best(List<String> tokens, Function<String, Match> match) {
        return tokens.stream().map(match).max(Enum::compareTo).orElse(Match.MAYBE);
    }

    private static Match named(String entry, Optional<String> wanted) {
        String name = entry.replace("\"", "");
        if (entry.equals("all") || wanted.filter(name::equals).isPresent()) {
            return Match.YES;
        }
        // a group, a file, or a regular expression
        boolean indirect = name.startsWith("+") || name.startsWith("@") || name.startsWith("/");
        return indirect || wanted.isEmpty() ? Match.MAYBE : Match.NO;
    }
}
