package io.kumki.agent.sim;

import static io.kumki.agent.sim.SimWorld.SECOND;

import java.util.List;
import java.util.Optional;

/**
 * A primary loses its standbys and gets them back, while a reload doesn't reach the process that
 * matters. Then it acknowledges what it can without them, and dies. One event at a time.
 */
final class LateReloads {

    private final Cluster cluster;
    private final Chance chance;
    private boolean busy;

    LateReloads(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    /** Returns what ends the event; empty if none began. */
    Optional<Runnable> begin() {
        if (busy || !SickMachines.isComplete(cluster)) {
            return Optional.empty();
        }
        busy = true;
        SimNode leader = cluster.leader().orElseThrow();
        SimServer primary = leader.server();
        List<SimNode> standbys = cluster.nodes().stream().filter(one -> one != leader).toList();
        boolean refused = chance.happens(0.5);
        boolean[] over = {false};
        primary.refuseReloads(refused);
        standbys.forEach(SimNode::crash);
        long back = chance.millis(5_000, 25_000);
        long end = back + chance.millis(5_000, 20_000);
        unless(over, back, () -> primary.workload().starveCheckpointer(!refused));
        unless(over, back, () -> standbys.forEach(SimNode::boot));
        unless(over, end, () -> standbys.forEach(one -> one.replication().mute(true)));
        unless(over, end, () -> primary.refuseReloads(false));
        unless(over, end + SECOND, leader::crash);
        unless(over, end + SECOND, () -> standbys.forEach(one -> one.replication().mute(false)));
        return Optional.of(() -> {
            over[0] = true;
            busy = false;
            primary.refuseReloads(false);
            primary.workload().starveCheckpointer(false);
            standbys.forEach(one -> one.replication().mute(false));
            cluster.nodes().forEach(SimNode::boot);
        });
    }

    private void unless(boolean[] over, long delay, Runnable step) {
        cluster.world()
                .after(
                        delay,
                        () -> {
                            if (!over[0]) {
                                step.run();
                            }
                        });
    }
}
