package io.kumki.agent.features.citus;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.restapi.CitusStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** What {@code pg_dist_node} should say about one group, according to etcd. */
record GroupLayout(int group, NodeAddress primary, List<NodeAddress> secondaries) {

    GroupLayout {
        secondaries = List.copyOf(secondaries);
    }

    /**
     * With the group's leader as its primary, whatever its server is doing. Empty without a leader.
     */
    static Optional<GroupLayout> ofLeader(int group, ClusterView view) {
        return view.leaderMember()
                .flatMap(NodeAddress::of)
                .map(primary -> new GroupLayout(group, primary, secondaries(view, primary)));
    }

    /** Empty unless the group's leader reports a running primary. */
    static Optional<GroupLayout> ofRunning(int group, ClusterView view) {
        return CitusStatus.primaryOf(view).flatMap(_ -> ofLeader(group, view));
    }

    private static List<NodeAddress> secondaries(ClusterView view, NodeAddress primary) {
        return view.members().values().stream()
                .filter(member -> member.status().running() && !member.tags().noloadbalance())
                .filter(member -> !member.noReaders().equals(Optional.of(NoReaders.DIVERGED)))
                .flatMap(member -> NodeAddress.of(member).stream())
                .filter(address -> !address.equals(primary))
                .distinct()
                .toList();
    }

    GroupLayout withSecondaries(Predicate<NodeAddress> kept) {
        return new GroupLayout(group, primary, secondaries.stream().filter(kept).toList());
    }
}
