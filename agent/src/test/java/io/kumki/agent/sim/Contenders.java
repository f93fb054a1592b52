package io.kumki.agent.sim;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import java.util.SortedMap;
import java.util.TreeMap;

/** Which members the winner of an election could ask, and had to defer to if they have more WAL. */
final class Contenders {
    /** A member that is steady for this long has had time to ask, and to be asked. */
    private static final long STEADY = 8 * SimWorld.SECOND;

    private final Cluster cluster;
    private final SortedMap<String, Long> releasedAt = new TreeMap<>();
    private long mishapsEnded = Long.MIN_VALUE / 2;
    private int mishapsNow;
    private long requestedAt = Long.MIN_VALUE / 2;

    Contenders(Cluster cluster) {
        this.cluster = cluster;
    }

    void released(String name) {
        releasedAt.put(name, cluster.world().now());
    }

    void requested() {
        requestedAt = cluster.world().now();
    }

    void mishaps(boolean now) {
        mishapsNow += now ? 1 : -1;
        mishapsEnded = cluster.world().now();
    }

    boolean couldTakePart(SimNode winner, SimNode other) {
        long since = cluster.world().now() - STEADY;
        SimServer server = other.server();
        SimNetwork network = cluster.network();
        boolean able =
                other.agentWorks()
                        && other.lasting().isEmpty()
                        && !other.failsToPromote()
                        && server.runningStandby()
                        && !looksRestored(server.branch())
                        && !cluster.scenario()
                                .tags()
                                .getOrDefault(other.name(), Tags.NONE)
                                .nofailover()
                        && withinLag(server)
                        && releasedAt.getOrDefault(other.name(), Long.MIN_VALUE / 2)
                                < cluster.world().now()
                                        - cluster.scenario().ttl().multipliedBy(2).toNanos();
        boolean steady =
                mayTakeOver(other)
                        && other.steadySince() < since
                        && winner.steadySince() < since
                        && server.changedAt() < since
                        && winner.server().changedAt() < since
                        && server.movedAt() < since
                        && winner.server().movedAt() < since;
        boolean connected =
                network.openBothWays(winner.name(), other.name())
                        && network.openBothWays(other.name(), SimNetwork.STORE)
                        && network.stableSince(winner.name(), other.name()) < since
                        && network.stableSince(other.name(), SimNetwork.STORE) < since
                        && network.stableSince(winner.name(), SimNetwork.STORE) < since
                        && !network.disturbed()
                        && cluster.etcd().disturbedAt() < since;
        boolean undirected =
                requestedAt < since
                        && cluster.etcd().view().failover().leader().isEmpty()
                        && cluster.etcd().view().failover().candidate().isEmpty();
        return able && steady && connected && undirected && mishapsNow == 0 && mishapsEnded < since;
    }

    /** The keys {@code sync} and {@code failsafe} bar the members that they don't name. */
    private boolean mayTakeOver(SimNode other) {
        SyncState sync = cluster.etcd().view().sync();
        MemberName name = new MemberName(other.name());
        boolean unknownToLeader =
                cluster.settings().failsafeMode()
                        && cluster.etcd()
                                .view()
                                .failsafe()
                                .filter(named -> !named.containsKey(name))
                                .isPresent();
        return !unknownToLeader && (!sync.active() || sync.names(name));
    }

    private boolean withinLag(SimServer server) {
        long known = cluster.etcd().view().status().leaderLsn().map(lsn -> lsn.bytes()).orElse(0L);
        return known - server.end() <= cluster.settings().maximumLagOnFailover();
    }

    boolean couldAnswer(SimNode asking, SimNode asked) {
        long since = cluster.world().now() - STEADY;
        SimNetwork network = cluster.network();
        return asked.agentWorks()
                && asked.steadySince() < since
                && asked.server().runs(SimServer.Phase.RUNNING)
                && asked.server().changedAt() < since
                && network.openBothWays(asking.name(), asked.name())
                && network.stableSince(asking.name(), asked.name()) < since
                && !network.disturbed()
                && mishapsNow == 0
                && mishapsEnded < since;
    }

    /**
     * With an archive, a timeline outside the published history can't be told from a restored
     * copy's.
     */
    private boolean looksRestored(Branch branch) {
        TimelineHistory history = cluster.etcd().view().history();
        boolean published =
                branch.timeline() == history.clusterTimeline()
                        || history.entries().stream()
                                .anyMatch(entry ->
                                        entry.timeline() == branch.timeline()
                                                && !entry.reason().startsWith("skipped"));
        return SimArchive.isOfCopy(branch) || cluster.archive().used() && !published;
    }
}
