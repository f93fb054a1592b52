package io.kumki.agent.sim;

/** A leader writes much WAL that no commit waits for, publishes its position, and is lost. */
final class BulkLoad {

    /** More than {@code maximum_lag_on_failover} in any scenario. */
    private static final long BYTES = 4L << 20;

    private BulkLoad() {}

    /** Once in a run, when the sync key names a standby. */
    static void endsWithLostLeader(Cluster cluster, Chance chance) {
        boolean ready =
                cluster.ailment().isEmpty()
                        && !cluster.etcd().view().sync().standbys().isEmpty()
                        && cluster.nodes().stream().allMatch(node -> node.server().backlog() == 0);
        if (!ready) {
            return;
        }
        SimNode leader = cluster.leader().orElseThrow();
        for (SimNode node : cluster.nodes()) {
            node.replication().mute(true);
            node.server().backlog(chance.millis(10_000, 130_000));
        }
        leader.server().writeWithoutCommit(BYTES);
        cluster.world()
                .after(
                        cluster.settings().timing().loopWait().plusSeconds(1).toNanos(),
                        () -> {
                            // while the leader replaces a silent standby, no member may take over
                            if (!cluster.etcd().view().sync().standbys().isEmpty()) {
                                leader.lasts(Lasting.MACHINE_LOST);
                            }
                            cluster.nodes().forEach(node -> node.replication().mute(false));
                        });
    }
}
