package io.kumki.agent.chaos;

import io.kumki.agent.chaos.StaleAnswers.Excuse;
import io.kumki.agent.chaos.StaleAnswers.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Notes when a fault leaves a server beyond the reach of any fence; see docs/guarantees.md. */
final class Excuses {

    /** A guard has 0.4 s to hold the server, and the rest is for the answer's way. */
    private static final Duration GUARD_ACTS = Duration.ofMillis(500);

    /** From the first answer of an agent that has returned until it has stopped the server. */
    private static final Duration AGENT_ACTS = Duration.ofSeconds(2);

    private static final Duration LOOK = Duration.ofMillis(100);

    private final Freezer freezer;
    private final Queue<Excuse> excuses = new ConcurrentLinkedQueue<>();

    Excuses(Freezer freezer) {
        this.freezer = freezer;
    }

    List<Excuse> all() {
        return List.copyOf(excuses);
    }

    /** Ends the pause of this machine. */
    void wake(ChaosNode node, Runnable thaw) {
        long from = System.nanoTime();
        thaw.run();
        excuses.add(
                new Excuse(Reason.WOKE, node.name, from, System.nanoTime() + GUARD_ACTS.toNanos()));
    }

    /** Its short lease knows nothing of that, so the server may go on until its long one ends. */
    void keyFreed(String leader, Duration ttl) {
        long now = System.nanoTime();
        excuses.add(new Excuse(Reason.KEY_FREED, leader, now, now + ttl.toNanos()));
    }

    /**
     * Excuses the server only if its agent is dead or frozen before it has started another guard.
     * The excuse ends with that server, or shortly after the agent's return.
     */
    void guardKilled(ChaosNode node, long guard) {
        Optional<Long> server = node.postmaster();
        if (server.isPresent()) {
            Thread.ofPlatform().daemon().start(() -> watch(node, guard, server));
        }
    }

    private void watch(ChaosNode node, long guard, Optional<Long> server) {
        for (; agentRuns(node); ChaosCluster.pause(LOOK)) {
            if (!node.postmaster().equals(server)) {
                return;
            }
            if (node.guard().filter(pid -> pid != guard).isPresent()) {
                return;
            }
        }
        if (node.guard().filter(pid -> pid != guard).isPresent()) {
            return;
        }
        long from = System.nanoTime();
        while (node.postmaster().equals(server) && node.status("/liveness", LOOK) == 0) {
            ChaosCluster.pause(LOOK);
        }
        ChaosCluster.await(AGENT_ACTS, () -> !node.postmaster().equals(server));
        excuses.add(new Excuse(Reason.UNGUARDED, node.name, from, System.nanoTime()));
    }

    private boolean agentRuns(ChaosNode node) {
        return node.agentLives() && !freezer.isFrozen(node.agent().orElseThrow().pid());
    }
}
