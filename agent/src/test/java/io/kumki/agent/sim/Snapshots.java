package io.kumki.agent.sim;

import static java.util.Objects.requireNonNull;

import java.util.List;

/**
 * An operator reverts the disk of the leader or of a synchronous standby to a snapshot. The other
 * members keep their data, but may be down for longer than an election takes.
 */
final class Snapshots {

    /** More than the longest WAL record that a crash could discard. */
    private static final long WRITTEN_BYTES = 2L << 20;

    private final Cluster cluster;
    private final SimWorld world;
    private final Chance chance;
    private boolean busy;

    Snapshots(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.chance = chance;
    }

    /** Takes a snapshot now, and reverts to it when the leader has published later positions. */
    void revertOne() {
        if (busy || !isComplete()) {
            return;
        }
        busy = true;
        SimNode leader = cluster.leader().orElseThrow();
        String standby = chance.oneOf(cluster.etcd().view().sync().standbys()).value();
        SimNode victim = chance.happens(0.3) ? requireNonNull(cluster.node(standby)) : leader;
        SimServer disk = victim.server().snapshot();
        leader.server().writeWithoutCommit(WRITTEN_BYTES);
        afterTwoTurns(() -> {
            switch (victim == leader ? chance.between(0, 2) : 0) {
                case 0 -> afterPowerFailure(victim, disk);
                case 1 -> underRunningAgent(victim, disk);
                default -> inMaintenanceMode(victim, disk);
            }
        });
    }

    private boolean isComplete() {
        return cluster.ailment().isEmpty()
                && !cluster.etcd().view().sync().standbys().isEmpty()
                && cluster.nodes().stream().noneMatch(node -> node.server().earlierCopy());
    }

    private void afterPowerFailure(SimNode victim, SimServer disk) {
        cluster.nodes().forEach(SimNode::crash);
        victim.server().revertTo(disk);
        world.after(chance.millis(500, 5_000), victim::boot);
        othersReturnLate(victim);
    }

    private void underRunningAgent(SimNode victim, SimServer disk) {
        victim.server().revertTo(disk);
        othersReturnLate(victim);
    }

    /** The operator starts the snapshot by hand, and its WAL passes the end of the real WAL. */
    private void inMaintenanceMode(SimNode victim, SimServer disk) {
        Maintainer operator = new Maintainer(cluster, chance.fork());
        operator.pause(true);
        afterTwoTurns(() -> {
            victim.server().revertTo(disk);
            operator.start(victim);
            afterTwoTurns(() -> {
                if (!victim.server().runs(SimServer.Phase.STOPPED)) {
                    world.violate("a snapshot that runs as a primary is stopped: " + victim.name());
                }
                victim.server().writeWithoutCommit(2 * WRITTEN_BYTES);
                if (chance.happens(0.5)) {
                    cluster.nodes().forEach(SimNode::crash);
                    world.after(chance.millis(500, 5_000), victim::boot);
                }
                operator.pause(false);
                othersReturnLate(victim);
            });
        });
    }

    private void othersReturnLate(SimNode victim) {
        long longest = 3 * cluster.scenario().ttl().toMillis();
        List<SimNode> others = cluster.nodes().stream().filter(node -> node != victim).toList();
        others.forEach(node -> world.after(chance.millis(1_000, longest), node::boot));
        world.after(longest * SimWorld.MILLI, () -> busy = false);
    }

    private void afterTwoTurns(Runnable step) {
        world.after(
                cluster.settings().timing().loopWait().multipliedBy(2).plusSeconds(2).toNanos(),
                step);
    }

    /** Whether a revert has begun, and some of its steps are still to come. */
    boolean busy() {
        return busy;
    }
}
