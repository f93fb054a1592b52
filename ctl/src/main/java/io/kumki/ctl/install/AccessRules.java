package io.kumki.ctl.install;

import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The lines of {@code pg_hba.conf} that follow from a cluster's description. */
final class AccessRules {
    private AccessRules() {}

    /**
     * The first and the last rule are fixed, so that one list of rules is never a part of another.
     */
    static List<String> of(Description cluster) {
        List<String> rules = new ArrayList<>();
        for (String network : ownNetworks(cluster)) {
            rules.add("hostssl all all " + network + " scram-sha-256");
            rules.add("hostssl replication replicator " + network + " scram-sha-256");
        }
        rules.add("host all " + String.join(",", Clients.CLUSTER_ROLES) + " all reject");
        cluster.clients()
                .networks()
                .forEach(network -> rules.add("hostssl all all " + network + " scram-sha-256"));
        rules.add("local all postgres peer");
        return List.copyOf(rules);
    }

    static List<String> ownNetworks(Description cluster) {
        return Stream.concat(Stream.of("127.0.0.1/32"), cluster.layout().networks().stream())
                .toList();
    }
}
