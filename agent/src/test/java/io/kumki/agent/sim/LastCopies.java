package io.kumki.agent.sim;

import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.util.List;
import java.util.Optional;

/** The invariants of removing or overwriting a data directory. */
final class LastCopies {

    private LastCopies() {}

    /** After any work has removed or begun to overwrite a data directory. */
    static void afterLoss(SimNode node) {
        Cluster cluster = node.parts().cluster();
        cluster.restores().afterLoss(node);
        if (cluster.invariants().sawCommits()
                && cluster.nodes().stream().noneMatch(one -> one.server().hasCompleteCopy())) {
            cluster.world().violate("the last complete copy is never removed: " + node.name());
        }
    }

    static void beforeRemoval(Cluster cluster, SimNode node, long decidedAt) {
        List<SimNode> others = cluster.nodes().stream().filter(other -> other != node).toList();
        long copies = others.stream().filter(other -> other.server().hasCompleteCopy()).count();
        // a rewind needs no announcement: its data is of no use to the cluster as it is
        boolean rewinds =
                others.stream()
                        .anyMatch(other ->
                                other.server()
                                        .unfinished()
                                        .equals(Optional.of(UnfinishedWork.REWIND)));
        if (copies == 1
                && !rewinds
                && others.size() > 1
                && cluster.nodes().stream().allMatch(one -> isVisible(cluster, one, decidedAt))) {
            cluster.world().violate("two standbys never lose their data at once: " + node.name());
        }
    }

    /**
     * A member without a key is unknown to the others, and one that just hung has an old view. Just
     * after an outage of etcd, its key may be newer than the decision.
     */
    private static boolean isVisible(Cluster cluster, SimNode node, long decidedAt) {
        long since = decidedAt - 5 * SimWorld.SECOND;
        return node.steadySince() < since
                && cluster.etcd().disturbedAt() < since
                && cluster.etcd().entry(SimEtcd.MEMBERS + node.name()).isPresent()
                && cluster.network().stableSince(node.name(), SimNetwork.STORE) < since;
    }
}
