package io.kumki.agent.sim;

import io.kumki.dcs.cluster.MemberName;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The primaries that maintenance mode lets run without the leader key (ADR 9). */
final class KeylessPrimaries {

    /** An agent that reads of the end of maintenance mode looks first who leads. */
    private static final long RESUMED = 3 * SimWorld.SECOND;

    private final Cluster cluster;

    /** The start times of leaders' servers that an election replaced. */
    private final Map<String, Long> replaced = new TreeMap<>();

    /** Who had the leader key last. */
    private String lastHolder = "";

    /** When a primary was started by hand, or in maintenance mode without the leader key. */
    private final Map<String, Long> withoutKey = new TreeMap<>();

    /** When a primary was started by hand, or with neither the leader key nor the sync key. */
    private final Map<String, Long> withoutGate = new TreeMap<>();

    KeylessPrimaries(Cluster cluster) {
        this.cluster = cluster;
    }

    /** In maintenance mode no agent stops it: what is written to it is the operator's affair. */
    boolean isSecondPrimary(SimServer server) {
        return goesOnWithoutKey(server) && !server.name().equals(lastHolder);
    }

    /** It was replaced by an election, while it couldn't read that maintenance mode had ended. */
    boolean missedTheEnd(SimServer server) {
        return Objects.equals(replaced.get(server.name()), server.startedAt());
    }

    /** In maintenance mode a primary goes on without the leader key. */
    boolean goesOnWithoutKey(SimServer server) {
        boolean byHand = Objects.equals(withoutKey.get(server.name()), server.startedAt());
        // taking the key back needs two requests: one for the lease, one for the key
        long resumes = RESUMED + 2 * cluster.settings().timing().retryTimeout().toNanos();
        boolean stillAsks =
                cluster.etcd().leader().isEmpty()
                        && server.name().equals(lastHolder)
                        && cluster.etcd().leaderLostAt() < server.node().maintenanceEnded();
        return byHand
                || stillAsks
                || server.node().inMaintenance()
                || cluster.world().now() - server.node().maintenanceEnded() < resumes;
    }

    /** Whether strict mode had to keep clients out when this server started. */
    boolean isGated(SimServer server) {
        return !Objects.equals(withoutGate.get(server.name()), server.startedAt());
    }

    void startedByHand(SimServer server) {
        withoutKey.put(server.name(), server.startedAt());
        withoutGate.put(server.name(), server.startedAt());
    }

    void startedAsPrimary(SimServer server) {
        boolean leads = cluster.etcd().leader().filter(server.name()::equals).isPresent();
        if (server.node().inMaintenance() && !leads) {
            withoutKey.put(server.name(), server.startedAt());
            Optional<MemberName> syncLeader = cluster.etcd().view().sync().leader();
            if (!syncLeader.equals(Optional.of(new MemberName(server.name())))) {
                withoutGate.put(server.name(), server.startedAt());
            }
        }
    }

    /** A member takes the leader key, and no operator has named it. */
    void elected(String name) {
        SimServer former = cluster.server(lastHolder);
        if (former != null) {
            replaced.put(lastHolder, former.startedAt());
        }
        lastHolder = name;
    }

    /** A member takes the leader key by a failover by hand. */
    void chosen(String name) {
        lastHolder = name;
    }

    /** The operator's choice leads, so nothing is owed to the clients of earlier primaries. */
    void forgetReplaced() {
        replaced.clear();
    }
}
