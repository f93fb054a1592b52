package io.kumki.health;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.health.Finding.Check;
import java.util.List;
import java.util.Optional;

/** Checks whether a standby would admit the clients that the leader admits. */
final class AccessRuleCheck {

    private final List<String> memberHosts;

    AccessRuleCheck(ClusterView view) {
        this.memberHosts =
                view.members().values().stream()
                        .flatMap(member -> member.addresses().connUrl().stream())
                        .flatMap(url -> UrlPlace.parse(url).stream())
                        .map(UrlPlace::host)
                        .toList();
    }

    /** A standby may admit more clients, such as those that only read. */
    Optional<Finding> of(String standby, List<AccessRule> its, List<AccessRule> leaders) {
        return difference(comparable(its), comparable(leaders))
                .map(difference ->
                        Check.standbys
                                .warning(
                                        "pg_hba.conf on "
                                                + standby
                                                + " "
                                                + difference
                                                + ", so a failover may lock clients out",
                                        "Give all members the same postgresql.pg_hba. It is best kept only in the dynamic configuration (kumkictl edit-config).")
                                .openly(standby + " has other access rules than the leader"));
    }

    private static Optional<String> difference(List<AccessRule> its, List<AccessRule> leaders) {
        Optional<AccessRule> lacking =
                leaders.stream().filter(rule -> !its.contains(rule)).findFirst();
        if (lacking.isPresent()) {
            return Optional.of("lacks the leader's rule '" + lacking.get().text() + "'");
        }
        Optional<AccessRule> stricter =
                its.stream().filter(rule -> rule.rejects() && !leaders.contains(rule)).findFirst();
        if (stricter.isPresent()) {
            return Optional.of("has the additional rule '" + stricter.get().text() + "'");
        }
        // only the order of the methods matters
        List<AccessRule> shared = its.stream().filter(leaders::contains).toList();
        for (int i = 0; i < shared.size(); i++) {
            if (!shared.get(i).equals(leaders.get(i))
                    && !shared.get(i).method().equals(leaders.get(i).method())) {
                return Optional.of("has the rule '" + shared.get(i).text() + "' in another place");
            }
        }
        return Optional.empty();
    }

    /** Each member may list itself, or the others, by address. */
    private List<AccessRule> comparable(List<AccessRule> rules) {
        return rules.stream()
                .map(rule ->
                        rule.isForOneHost() && isMember(rule.address())
                                ? new AccessRule(
                                        rule.type(),
                                        rule.databases(),
                                        rule.roles(),
                                        "MEMBER",
                                        "",
                                        rule.method())
                                : rule)
                .distinct()
                .toList();
    }

    private boolean isMember(String host) {
        return memberHosts.stream().anyMatch(member -> HostSpelling.same(member, host));
    }
}
