package io.kumki.agent.sim;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The events of a busy database. Each hits a complete cluster, one at a time. */
final class BusyServers {

    /** Three iterations of the slowest loop measure the pace, and the change takes a few more. */
    private static final long UNTIL_DEATH = 40 * SimWorld.SECOND;

    private final Cluster cluster;
    private final Chance chance;
    private boolean busy;

    BusyServers(Cluster cluster, Chance chance) {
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
        SimNode standby =
                Objects.requireNonNull(
                        cluster.node(
                                chance.oneOf(cluster.etcd().view().sync().standbys()).value()));
        Runnable end =
                switch (chance.oneOf(List.of(1, 2, 3))) {
                    case 1 -> crash(leader.server());
                    case 2 -> slowReplay(standby, leader);
                    default -> checkpoint(leader.server(), standby);
                };
        return Optional.of(() -> {
            end.run();
            busy = false;
        });
    }

    private Runnable crash(SimServer primary) {
        long nanos = chance.millis(20_000, 60_000);
        primary.workload().slowRecovery(nanos, chance.happens(0.5) ? 4L << 30 : 0);
        if (!cluster.scenario().canRewind() && !cluster.scenario().cloneWhenDiverged()) {
            cluster.invariants().flow().excuseNextPause();
        }
        if (chance.happens(0.5)) {
            primary.beginAnew(nanos);
        } else {
            primary.gone();
        }
        return () -> primary.workload().slowRecovery(0, 0);
    }

    private Runnable slowReplay(SimNode standby, SimNode leader) {
        standby.server().workload().slowReplay(true);
        boolean[] over = {false};
        cluster.world()
                .after(
                        UNTIL_DEATH,
                        () -> {
                            if (!over[0]
                                    && SickMachines.isComplete(cluster)
                                    && cluster.leader().equals(Optional.of(leader))) {
                                // then the successor or its commits need the slow standby
                                if (cluster.settings().synchronousNodeCount() > 1
                                        || cluster.settings().synchronousModeStrict()) {
                                    cluster.invariants().flow().excuseNextPause();
                                }
                                leader.crash();
                            }
                        });
        return () -> {
            over[0] = true;
            standby.server().workload().slowReplay(false);
            // a machine that is back before the failover answers again, so the lease decides
            if (leader.machine().down() && cluster.leader().equals(Optional.of(leader))) {
                cluster.invariants().flow().excuseNextPause();
            }
            leader.boot();
        };
    }

    /** The synchronous standby must be replaced while the checkpointer is busy. */
    private Runnable checkpoint(SimServer primary, SimNode standby) {
        primary.workload().checkpoint(chance.millis(20_000, 60_000));
        standby.crash();
        return standby::boot;
    }
}
