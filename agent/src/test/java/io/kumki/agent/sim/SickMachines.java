package io.kumki.agent.sim;

import io.kumki.ha.model.Stall;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Faults of a machine that still answers. Each hits a complete cluster, one at a time. */
final class SickMachines {

    private final Cluster cluster;
    private final Chance chance;
    private boolean busy;

    SickMachines(Cluster cluster, Chance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    /** Returns what heals the fault; empty if none began. */
    Optional<Runnable> begin() {
        if (busy || !isComplete(cluster)) {
            return Optional.empty();
        }
        busy = true;
        SimNode leader = cluster.leader().orElseThrow();
        SimNode standby =
                Objects.requireNonNull(
                        cluster.node(
                                chance.oneOf(cluster.etcd().view().sync().standbys()).value()));
        // after a restart of its machine, a standby doesn't report that it had more WAL
        int kinds = cluster.scenario().weights().size() == 1 ? 4 : 3;
        Runnable heal =
                switch (chance.oneOf(List.of(1, 2, 3, 4).subList(0, kinds))) {
                    case 1 -> stall(leader, Stall.Cause.DISK_HANGS);
                    case 2 -> stall(leader, Stall.Cause.NO_SESSIONS);
                    case 3 -> {
                        standby.crash();
                        yield standby::boot;
                    }
                    default -> damage(standby, leader);
                };
        return Optional.of(() -> {
            heal.run();
            busy = false;
        });
    }

    static boolean isComplete(Cluster cluster) {
        return cluster.ailment().isEmpty()
                && !cluster.etcd().view().sync().standbys().isEmpty()
                && cluster.nodes().stream()
                                .filter(node -> node.replication().streamingFrom().isPresent())
                                .count()
                        == cluster.nodes().size() - 1;
    }

    private static Runnable stall(SimNode leader, Stall.Cause cause) {
        leader.server().sickness().stall(cause);
        return leader.server().sickness()::heal;
    }

    /** The leader dies too, so writes may stop until it returns. */
    private Runnable damage(SimNode standby, SimNode leader) {
        SimServer server = standby.server();
        long position =
                Math.max(
                        server.branch().history().entries().stream()
                                .mapToLong(ended ->
                                        ended.switchLsn().bytes() + SimServer.CHECKPOINT_BYTES)
                                .max()
                                .orElse(0),
                        server.end() - (long) chance.between(100, 1_000));
        server.sickness().damageWalAt(position);
        server.replayFrom(position);
        leader.crash();
        cluster.invariants().mishaps(true);
        cluster.invariants().flow().excuseNextPause();
        return () -> {
            server.sickness().heal();
            cluster.invariants().mishaps(false);
            leader.boot();
        };
    }
}
