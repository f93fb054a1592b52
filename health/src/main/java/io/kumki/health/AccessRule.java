package io.kumki.health;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * A line of {@code pg_hba.conf} as PostgreSQL has parsed it, without its options. Those may have
 * secrets.
 *
 * @param address empty for the type {@code local}
 * @param netmask empty unless the address is an IP address
 */
public record AccessRule(
        String type,
        List<String> databases,
        List<String> roles,
        String address,
        String netmask,
        String method) {

    public AccessRule {
        databases = List.copyOf(databases);
        roles = List.copyOf(roles);
    }

    /**
     * Whether these rules surely refuse a client. If a rule's meaning depends on more, such as a
     * group or a host name, it counts in the client's favour.
     *
     * @param from an IP address; empty for a unix socket
     */
    public static boolean refuse(
            List<AccessRule> rules, String database, String role, Optional<String> from) {
        for (AccessRule rule : rules) {
            boolean doubt = !rule.rejects();
            if (rule.hasOrigin(from, doubt)
                    && names(rule.databases, database, doubt)
                    && names(rule.roles, role, doubt)) {
                return rule.rejects();
            }
        }
        return true;
    }

    private static boolean names(List<String> entries, String name, boolean doubt) {
        return entries.contains("all")
                || entries.contains(name)
                || (doubt
                        && entries.stream()
                                .anyMatch(entry -> entry.matches("[+/].*|same(user|role|group)")));
    }

    private boolean hasOrigin(Optional<String> from, boolean doubt) {
        if (from.isEmpty() || type.equals("local")) {
            return from.isEmpty() && type.equals("local");
        }
        if (!type.equals("host") && !doubt) {
            return false; // it also depends on the encryption
        }
        return netmask.isEmpty() ? doubt || address.equals("all") : covers(from.get());
    }

    private boolean covers(String client) {
        byte[] own = bytes(client);
        byte[] network = bytes(address);
        byte[] mask = bytes(netmask);
        if (own.length != network.length || own.length != mask.length) {
            return false;
        }
        for (int i = 0; i < own.length; i++) {
            if (((own[i] ^ network[i]) & mask[i]) != 0) {
                return false;
            }
        }
        return true;
    }

    private static byte[] bytes(String literal) {
        return InetAddress.ofLiteral(literal.replaceFirst("%.*", "")).getAddress();
    }

    boolean rejects() {
        return method.equals("reject");
    }

    /** Whether its address is that of one machine. */
    boolean isForOneHost() {
        return netmask.isEmpty() || netmask.matches("255(\\.255){3}|ffff(:ffff){7}");
    }

    /** As a line of the file. */
    String text() {
        return String.join(
                        " ",
                        type,
                        String.join(",", databases),
                        String.join(",", roles),
                        address,
                        netmask,
                        method)
                .replaceAll(" +", " ");
    }
}
