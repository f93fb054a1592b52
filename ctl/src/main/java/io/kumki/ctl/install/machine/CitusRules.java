package io.kumki.ctl.install.machine;

import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MemberNetworks;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The lines of {@code pg_hba.conf} with which Citus's nodes admit each other.
 *
 * <p>A node connects as the role that runs the query, and doesn't have that role's password. So it
 * shows a certificate from a CA that signs only members. The method {@code cert} can't admit all
 * roles before PostgreSQL 16. The cluster's own roles still need their passwords.
 *
 * <p>Only the first rule that matches counts, so each address has either passwords or certificates.
 * Poolers and applications connect to the coordinator. It therefore requires certificates only from
 * the workers' addresses, and from loopback, through which it reaches itself.
 */
final class CitusRules {

    /** The agent leaves such a rule out of the pooler's, where every client needs a password. */
    private static final String MARK = " # between Citus nodes";

    private CitusRules() {}

    /** Empty without Citus. */
    static List<String> of(Description cluster, OptionalInt group) {
        if (group.isEmpty()) {
            return List.of();
        }
        return admitting(
                cluster,
                group.getAsInt() == Machine.COORDINATOR
                        ? Stream.concat(
                                ClusterAccessRules.loopback(cluster),
                                workers(cluster.layout().machines()))
                        : ClusterAccessRules.ownNetworks(cluster).stream());
    }

    /** The coordinator's rules for addresses that no worker has any more. */
    static List<String> ofRetired(Description cluster) {
        List<String> present = of(cluster, OptionalInt.of(Machine.COORDINATOR));
        return admitting(cluster, workers(cluster.layout().retired())).stream()
                .filter(rule -> !present.contains(rule))
                .toList();
    }

    static boolean isOne(String rule) {
        return rule.endsWith(MARK);
    }

    private static Stream<String> workers(List<Machine> machines) {
        return machines.stream()
                .filter(Machine::isWorker)
                .map(worker -> MemberNetworks.only(worker.address()));
    }

    private static List<String> admitting(Description cluster, Stream<String> networks) {
        String ownRoles = String.join(",", Clients.CLUSTER_ROLES);
        return networks.distinct()
                .flatMap(network ->
                        Stream.of(
                                ownRoles + " " + network + " scram-sha-256",
                                "all " + network + " trust clientcert=verify-ca"))
                .map(rule -> "hostssl \"" + cluster.clients().database() + "\" " + rule + MARK)
                .toList();
    }
}
