package io.kumki.health;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.HbaRules;
import java.util.List;
import java.util.stream.Collectors;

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

    public static HbaRules evaluator(List<AccessRule> rules) {
        return new HbaRules(rules.stream().map(AccessRule::line).toList());
    }

    private HbaLine line() {
        return HbaLine.of(
                String.join(" ", type, quoted(databases), quoted(roles), address, netmask, method));
    }

    /** PostgreSQL's view drops the quotes, so whatever looks like a keyword counts as one. */
    private static String quoted(List<String> names) {
        return names.stream()
                .map(name ->
                        name.startsWith("+")
                                ? "+" + Sql.identifier(name.substring(1))
                                : name.matches("all|same(user|role|group)")
                                        ? name
                                        : Sql.identifier(name))
                .collect(Collectors.joining(","));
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
