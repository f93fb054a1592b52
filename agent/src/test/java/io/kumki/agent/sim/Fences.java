package io.kumki.agent.sim;

import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The fence: once a standby has freed a member's leader key, that member's primary serves no client
 * until it has the key again. While the promises of failsafe mode last, it may serve as long as no
 * other member has the key. Keys that a fault frees don't count, because no standby has waited
 * then.
 */
final class Fences {

    private final Cluster cluster;
    private final SortedSet<String> replaced = new TreeSet<>();
    private int count;

    Fences(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Call it just before a standby's request deletes the leader key. */
    void freesKeyOf(String name) {
        count++;
        replaced.add(name);
        check();
    }

    void acquired(String name) {
        replaced.remove(name);
        check();
    }

    /** An operator may start any server in maintenance mode. */
    void startedByHand(SimServer server) {
        replaced.remove(server.name());
    }

    /** Call it whenever a client tries a server. */
    void check() {
        for (String name : replaced) {
            SimServer server = cluster.server(name);
            if (server == null || !server.writable()) {
                continue;
            }
            Optional<String> successor = cluster.etcd().leader().filter(one -> !one.equals(name));
            boolean isBack = successor.isEmpty() && cluster.etcd().leader().isPresent();
            if (!isBack && (successor.isPresent() || !server.node().shortLease().isWaived())) {
                cluster.world()
                        .violate(
                                "the fence: "
                                        + name
                                        + " serves clients after a standby has freed its key, which "
                                        + successor.orElse("no member")
                                        + " holds");
            }
        }
    }

    int count() {
        return count;
    }
}
