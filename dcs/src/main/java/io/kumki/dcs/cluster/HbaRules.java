package io.kumki.dcs.cluster;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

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

    private final List<HbaLine> rules;

    public HbaRules(List<HbaLine> rules) {
        this.rules = rules;
    }

    /**
     * @param lines of {@code postgresql.pg_hba}. Don't pass an empty list, because the agent then
     *     leaves the file alone
     */
    public static HbaRules configured(List<?> lines) {
        return new HbaRules(
                HbaLine.parse(lines.stream().map(String::valueOf).flatMap(String::lines).toList()));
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
                rule -> reaches(rule, Transport.TCP));
    }

    /** Whether ordinary connections are refused. An empty database or role stands for every one. */
    public boolean locksOut(Optional<String> database, Optional<String> role, Transport transport) {
        return refuses(token -> database(token, database), role, rule -> reaches(rule, transport));
    }

    /**
     * Whether one client is refused.
     *
     * @param from its IP address; empty for a unix socket
     */
    public boolean locksOutClient(String database, String role, Optional<String> from) {
        Optional<InetAddress> client =
                from.map(text -> InetAddress.ofLiteral(text.replaceFirst("%.*", "")));
        return refuses(
                token -> database(token, Optional.of(database)),
                Optional.of(role),
                rule -> reaches(rule, client));
    }

    /** The first rule that matches decides, and a client that matches none is refused. */
    private boolean refuses(
            Function<String, Match> database,
            Optional<String> role,
            Function<HbaLine, Match> origin) {
        List<Predicate<HbaLine>> hidden = new ArrayList<>();
        for (HbaLine rule : rules) {
            if (rule.size() < 4) {
                return false; // an include, or an error that PostgreSQL reports
            }
            Match databases = best(rule.databases(), database);
            Match roles =
                    best(
                            rule.roles(),
                            token -> token.startsWith("+") ? Match.MAYBE : named(token, role));
            if (databases == Match.NO || roles == Match.NO || origin.apply(rule) == Match.NO) {
                continue;
            }
            // the other types also depend on the client's encryption
            boolean certain =
                    databases == Match.YES
                            && roles == Match.YES
                            && rule.type().matches("local|host");
            if (rule.rejects() && certain) {
                hidden.addFirst(origin.apply(rule) == Match.YES ? _ -> true : hiddenBy(rule));
            } else if (!rule.rejects() && hidden.stream().noneMatch(test -> test.test(rule))) {
                return false;
            }
        }
        return true;
    }

    /** Finds the later rules whose addresses this rule covers entirely. */
    private static Predicate<HbaLine> hiddenBy(HbaLine rule) {
        Optional<IpNetwork> network = rule.network();
        return later ->
                network.isPresent()
                        ? later.network().filter(network.get()::contains).isPresent()
                        : rule.address().equals(later.address())
                                || rule.address().equals("all") && later.isOverNetwork();
    }

    private static Match reaches(HbaLine rule, Transport transport) {
        return transport == Transport.TCP && rule.type().equals("local") ? Match.NO : Match.MAYBE;
    }

    private static Match reaches(HbaLine rule, Optional<InetAddress> client) {
        if (client.isPresent() != rule.isOverNetwork()) {
            return Match.NO;
        }
        if (client.isEmpty() || rule.address().equals("all")) {
            return Match.YES;
        }
        return rule.network()
                .map(network -> network.contains(client.get()) ? Match.YES : Match.NO)
                .orElse(Match.MAYBE);
    }

    private static Match database(String token, Optional<String> wanted) {
        return switch (token) {
            case REPLICATION -> Match.NO;
            case "sameuser", "samerole", "samegroup" -> Match.MAYBE;
            default -> named(token, wanted);
        };
    }

    private static Match best(List<String> tokens, Function<String, Match> match) {
        return tokens.stream().map(match).max(Enum::compareTo).orElse(Match.MAYBE);
    }

    private static Match named(String entry, Optional<String> wanted) {
        String name = HbaLine.unquoted(entry);
        if (entry.equals("all") || wanted.filter(name::equals).isPresent()) {
            return Match.YES;
        }
        // a file, or a regular expression, which quotes don't turn into a name
        boolean indirect = entry.startsWith("@") || name.startsWith("/");
        return indirect || wanted.isEmpty() ? Match.MAYBE : Match.NO;
    }
}
