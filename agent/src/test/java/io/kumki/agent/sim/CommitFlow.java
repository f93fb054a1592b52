package io.kumki.agent.sim;

import java.time.Duration;

/** Checks that commits are confirmed in time while standbys fall silent. */
final class CommitFlow {

    private final Cluster cluster;
    private long flowWithin = Long.MAX_VALUE;
    private long lastAcknowledged;
    private boolean excused;

    CommitFlow(Cluster cluster) {
        this.cluster = cluster;
    }

    /** From now on no client waits longer until some commit is confirmed. */
    void limitTo(Duration limit) {
        flowWithin = limit.toNanos();
        lastAcknowledged = cluster.world().now();
    }

    /**
     * The limit applies to each silence, because a standby that advanced in between counts as
     * working.
     */
    void silenceBegins() {
        check();
        lastAcknowledged = cluster.world().now();
    }

    void check() {
        long waited = cluster.world().now() - lastAcknowledged;
        if (waited > flowWithin && !excused) {
            cluster.world().violate("commits flow: none was confirmed for " + waited / 1e9 + " s");
        }
    }

    void excuseNextPause() {
        excused = true;
    }

    void acknowledged() {
        excused = false;
        lastAcknowledged = cluster.world().now();
    }
}
