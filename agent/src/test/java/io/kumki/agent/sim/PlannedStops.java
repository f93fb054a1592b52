package io.kumki.agent.sim;

import java.util.ArrayList;
import java.util.List;

/**
 * An operator stops all members cleanly in any order, and starts them in any order within half a
 * {@code ttl}.
 */
final class PlannedStops {

    private static final long LOOKS_EACH = 100 * SimWorld.MILLI;

    private final Cluster cluster;
    private final SimWorld world;
    private final Chance chance;
    private boolean busy;

    PlannedStops(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.chance = chance;
    }

    /**
     * @param meanwhile runs while all members are down
     */
    void stopAndStart(Runnable meanwhile) {
        if (busy || cluster.ailment().isPresent()) {
            return;
        }
        busy = true;
        if (chance.happens(0.3)) {
            cluster.nodes().forEach(node -> world.after(chance.millis(0, 300), node::switchOff));
        }
        List<SimNode> left = new ArrayList<>(cluster.nodes());
        stop(chance.oneOf(left), left, meanwhile);
    }

    private void stop(SimNode node, List<SimNode> left, Runnable meanwhile) {
        if (node.loop() == null || !node.stopping()) {
            node.switchOff();
        }
        if (node.loop() != null) {
            world.after(LOOKS_EACH, () -> stop(node, left, meanwhile));
            return;
        }
        left.remove(node);
        if (left.isEmpty()) {
            meanwhile.run();
            world.after(chance.millis(500, 30_000), this::start);
        } else {
            world.after(chance.millis(0, 2_000), () -> stop(chance.oneOf(left), left, meanwhile));
        }
    }

    private void start() {
        long within = cluster.scenario().ttl().toMillis() / 2;
        cluster.nodes().forEach(node -> world.after(chance.millis(0, within), node::switchOn));
        world.after(within * SimWorld.MILLI, () -> busy = false);
    }
}
