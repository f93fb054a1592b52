package io.kumki.agent.chaos;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Faults that leave the primary's machine alive. None of them may free the leader key. */
final class HarmlessFaults {

    /** Twice the time in which a dead machine loses the key. */
    private static final Duration HOLD = Duration.ofSeconds(5);

    private enum Fault {
        AGENT_RESTARTS,
        AGENT_HANGS,
        SERVER_CRASHES,
        ETCD_STALLS,
        ONE_LINK_BREAKS
    }

    private final Options options;
    private final ChaosCluster cluster;

    HarmlessFaults(Options options) {
        this.options = options;
        this.cluster = new ChaosCluster(options);
    }

    void run() throws IOException {
        cluster.start();
        ChaosNode leader = cluster.awaitComplete();
        LeaderKey key = new LeaderKey(cluster);
        Optional<String> term = key.term();
        long begunNanos = System.nanoTime();
        for (int round = 1; round <= options.harmless(); round++) {
            for (Fault fault : Fault.values()) {
                Runnable heal = inject(fault, leader);
                ChaosCluster.pause(HOLD);
                heal.run();
                ChaosCluster.require(
                        "a leader key", Duration.ofSeconds(60), () -> key.term().isPresent());
                cluster.awaitComplete();
                if (!key.term().equals(term)) {
                    throw new IllegalStateException("the leader key was lost after " + fault);
                }
                System.out.printf(
                        "%d s, round %d, %s: the key stayed; load %s%n",
                        Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds(),
                        round,
                        fault,
                        ChaosCluster.load());
            }
        }
        System.out.println("all held");
    }

    private Runnable inject(Fault fault, ChaosNode leader) {
        long agent = leader.agent().orElseThrow().pid();
        return switch (fault) {
            case AGENT_RESTARTS -> {
                Hosts.signal("KILL", agent);
                yield leader::start;
            }
            case AGENT_HANGS -> freeze(List.of(agent));
            case SERVER_CRASHES -> {
                Hosts.signal("KILL", leader.postmaster().orElseThrow());
                yield () -> {};
            }
            case ETCD_STALLS ->
                    freeze(
                            cluster.etcd.stream()
                                    .map(member -> member.pid().orElseThrow())
                                    .toList());
            case ONE_LINK_BREAKS -> {
                List<String> standby = List.of(cluster.successor(leader).name);
                cluster.hosts.cut(leader.name, standby, Hosts.Direction.BOTH);
                yield () -> cluster.hosts.heal(leader.name, standby, Hosts.Direction.BOTH);
            }
        };
    }

    private static Runnable freeze(List<Long> pids) {
        pids.forEach(pid -> Hosts.signal("STOP", pid));
        return () -> pids.forEach(pid -> Hosts.signal("CONT", pid));
    }
}
