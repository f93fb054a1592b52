package io.kumki.agent.features.pooler;

import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.IpNetwork;
import java.io.IOException;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates {@code pg_hba.conf} for PgBouncer, which skips the lines that it doesn't understand.
 *
 * <p>The result never admits a client that the original refuses. Where a field can't be translated,
 * a rule that admits by password loses that part. Any other rule is widened, and rejects.
 *
 * <p>The exception is a rule that a comment reserves for Citus's nodes. They never use the pooler,
 * so it is left out, and an application on a node's machine can log in with its password.
 */
final class PoolerAccessRules {

    private static final String OF_NODES = "# between Citus nodes";
    private static final String SCRAM = "scram-sha-256";
    private static final List<String> BY_PASSWORD = List.of(SCRAM, "md5", "password", "trust");
    private static final String METHODS =
            "trust|reject|scram-sha-256|md5|password|gss|sspi|ident|peer|ldap|radius|cert|pam|bsd|oauth";
    private static final List<String> ALL = List.of("all");
    private static final List<String> EVERYWHERE = List.of("0.0.0.0/0", "::/0");

    private final Map<String, List<String>> members;
    private final StringBuilder text = new StringBuilder();
    private final List<String> untranslated = new ArrayList<>();

    /** A rule that requires SCRAM was left out, so no later rule may accept an MD5 password. */
    private boolean onlyScram;

    /**
     * @param members of those {@link #groups} that are known
     * @throws IOException if a line is malformed, so that PostgreSQL wouldn't load the file either
     */
    PoolerAccessRules(List<String> lines, Map<String, List<String>> members) throws IOException {
        this.members = members;
        // for the PoolerLoginCheck. Only the agent's system user can open PgBouncer's socket
        text.append("local all " + LoginRole.NAME + " trust\n");
        write("host", List.of("pgbouncer"), ALL, EVERYWHERE, "reject");
        write("host", ALL, List.of(LoginRole.NAME), EVERYWHERE, "reject");
        for (HbaLine rule :
                HbaLine.parse(
                        lines.stream().map(line -> line.endsWith(OF_NODES) ? "" : line).toList())) {
            String type = word(rule, 0);
            switch (type) {
                case "local", "hostgssenc" -> {}
                case "host", "hostssl", "hostnossl" -> translate(type, rule);
                case "hostnogssenc" -> translate("host", rule);
                case "include", "include_if_exists", "include_dir" -> {
                    untranslated.add(type + " " + word(rule, 1));
                    write("host", ALL, ALL, EVERYWHERE, "reject");
                }
                default ->
                        throw new IOException("pg_hba has a rule of an unknown type; correct it");
            }
        }
    }

    /** The roles that rules for the network name with a plus sign. */
    static Set<String> groups(List<String> lines) {
        return HbaLine.parse(lines).stream()
                .filter(rule -> !rule.type().equals("local"))
                .flatMap(rule -> rule.roles().stream())
                .filter(token -> token.startsWith("+"))
                .map(PoolerAccessRules::group)
                .collect(Collectors.toSet());
    }

    String text() {
        return text.toString();
    }

    /**
     * The rules because of which the pooler refuses more clients than the server. Without options,
     * which may hold secrets.
     */
    List<String> untranslated() {
        return List.copyOf(untranslated);
    }

    private void translate(String type, HbaLine rule) throws IOException {
        int methodAt = rule.methodIndex();
        String method = word(rule, methodAt);
        if (!method.matches(METHODS)) {
            throw new IOException("pg_hba has a rule with an unknown method; correct it");
        }
        List<String> given =
                rule.databases().stream().filter(name -> !name.equals("replication")).toList();
        if (given.isEmpty()) {
            return;
        }
        List<String> databases = names(given, "all|sameuser", "samerole|samegroup|@.*|\"?/.*");
        List<String> givenRoles = rule.roles().stream().flatMap(this::expand).toList();
        List<String> roles = names(givenRoles, "all", "[+@].*|\"?/.*");
        List<String> networks = networks(rule);
        boolean allDatabases = databases.size() == given.size();
        boolean allRoles = roles.size() == givenRoles.size();
        boolean exact = allDatabases && allRoles && !networks.isEmpty();
        boolean admits = BY_PASSWORD.contains(method) && rule.size() == methodAt + 1;
        if (admits) {
            // with md5, PgBouncer uses SCRAM for every role that has such a password
            write(
                    type,
                    databases,
                    roles,
                    networks,
                    onlyScram || method.equals(SCRAM) ? SCRAM : "md5");
            onlyScram |= !exact && method.equals(SCRAM);
        } else {
            write(
                    type,
                    allDatabases ? databases : ALL,
                    allRoles ? roles : ALL,
                    networks.isEmpty() ? EVERYWHERE : networks,
                    "reject");
        }
        if (!exact || !(admits || method.equals("reject"))) {
            untranslated.add(
                    rule.fields().stream()
                            .limit(methodAt + 1L)
                            .map(field -> String.join(",", field))
                            .collect(Collectors.joining(" ")));
        }
    }

    /** The group stays in place of a member whose name PgBouncer's file can't hold. */
    private Stream<String> expand(String token) {
        List<String> roles = token.startsWith("+") ? members.get(group(token)) : null;
        return roles == null
                ? Stream.of(token)
                : roles.stream()
                        .map(role -> role.matches("[^\"\\p{Cntrl}]+") ? '"' + role + '"' : token);
    }

    private static String group(String token) {
        return HbaLine.unquoted(token.substring(1));
    }

    private void write(
            String type,
            List<String> databases,
            List<String> roles,
            List<String> networks,
            String method) {
        if (databases.isEmpty() || roles.isEmpty()) {
            return;
        }
        for (String network : networks) {
            text.append(
                            String.join(
                                    " ",
                                    type,
                                    String.join(",", databases),
                                    String.join(",", roles),
                                    network,
                                    method))
                    .append('\n');
        }
    }

    private static String word(HbaLine rule, int index) throws IOException {
        if (rule.tokens(index).size() != 1) {
            throw new IOException("pg_hba has an incomplete rule; correct it");
        }
        return HbaLine.unquoted(rule.field(index));
    }

    /** The names that PgBouncer reads as PostgreSQL does. */
    private static List<String> names(List<String> tokens, String keywords, String unknown) {
        return tokens.stream()
                .filter(token -> !token.matches(unknown) && token.matches("[^\"]+|\"[^\"]+\""))
                .map(token ->
                        token.matches(keywords) || token.startsWith("\"")
                                ? token
                                : '"' + token + '"')
                .toList();
    }

    /** Empty for the name of another host. */
    private static List<String> networks(HbaLine rule) throws IOException {
        String address = rule.address();
        if (address.equals("all")) {
            return EVERYWHERE;
        }
        if (address.equals("localhost")) {
            return List.of("127.0.0.1/32", "::1/128");
        }
        if (address.equals("samehost") || address.equals("samenet")) {
            List<String> local = new ArrayList<>();
            for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
                for (InterfaceAddress own : device.getInterfaceAddresses()) {
                    IpNetwork network =
                            address.equals("samenet")
                                    ? IpNetwork.of(own.getAddress(), own.getNetworkPrefixLength())
                                    : IpNetwork.ofHost(own.getAddress());
                    local.add(network.toString());
                }
            }
            return List.copyOf(local);
        }
        // without the bits outside the mask, with which PgBouncer would match no client
        return rule.network().map(IpNetwork::toString).stream().toList();
    }
}
