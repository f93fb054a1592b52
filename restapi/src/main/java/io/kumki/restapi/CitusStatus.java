package io.kumki.restapi;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a node of a Citus cluster reports about it.
 *
 * @param group this node's group; 0 is the coordinator
 * @param groups all groups on a node of the coordinator group, its own group on a worker; empty
 *     while etcd can't be read
 * @param registration present on the coordinator's leader only
 * @param problems what an operator must fix, one message each
 */
public record CitusStatus(
        int group,
        String database,
        SortedMap<Integer, ClusterView> groups,
        Optional<Registration> registration,
        List<String> problems) {

    public CitusStatus {
        groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
        problems = List.copyOf(problems);
    }

    /**
     * The state of {@code pg_dist_node}.
     *
     * @param registered groups whose primary row names their running primary
     * @param heldBack the group whose queries wait while its primary changes
     */
    public record Registration(Set<Integer> registered, OptionalInt heldBack) {
        public Registration {
            registered = Set.copyOf(registered);
        }
    }

    /** The group's leader, if it reports a running primary. */
    public static Optional<Member> primaryOf(ClusterView group) {
        return group.leaderMember()
                .filter(leader -> leader.status().primary() && leader.status().running());
    }
}
