package io.kumki.agent.sim;

import java.util.List;

/** The invariants of removing a complete data directory before its replacement is complete. */
final class LastCopies {

    private LastCopies() {}

    static void beforeRemoval(Cluster cluster, SimNode node) {
        List<SimNode> others = cluster.nodes().stream().filter(other -> other != node).toList();
        long copies = others.stream().filter(other -> other.server().initialized()).count();
        if (copies == 0) {
            cluster.world().violate("the last complete copy is never removed: " + node.name());
        }
        if (copies == 1
                && others.size() > 1
                && cluster.nodes().stream().allMatch(one -> isVisible(cluster, one))) {
            cluster.world().violate("two standbys never lose their data at once: " + node.name());
        }
    }

    /** A member without a key is unknown to the others, and one that just hung has an old view. */
    private static boolean isVisible(Cluster cluster, SimNode node) {
        long since = cluster.world().now() - 5 * SimWorld.SECOND;
        return node.steadySince() < since
                && cluster.etcd().entry(SimEtcd.MEMBERS + node.name()).isPresent()
                && cluster.network().stableSince(node.name(), SimNetwork.STORE) < since;
    }
}
