package io.kumki.ha.lifecycle;

import io.kumki.ha.leader.FailedLeaderRules;
import io.kumki.ha.leader.StalledLeaderRules;
import io.kumki.ha.leader.Stalls;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaderMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The server was killed, but some of its processes wait for the disk. They can't acknowledge a
 * commit any more, so a leader hands over without waiting for them. Nothing else is done until they
 * have ended.
 */
public final class KilledServerRules {

    private static final String FOUND =
            "the server was killed, but its processes still wait for the disk";

    private static final Duration AGAIN = Duration.ofSeconds(1);

    private KilledServerRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.server().postmaster() != LocalServer.Postmaster.KILLED) {
            return Optional.empty();
        }
        return Optional.of(s.iHoldKey() && !s.paused() ? ofLeader(s) : waits(s));
    }

    private static Decision ofLeader(Situation s) {
        LeaderMemory known = s.memory().leader();
        long since = known.crashedSinceNanos().orElse(s.nowNanos());
        Situation down =
                s.withMemory(s.memory().withLeader(known.withCrashedSince(OptionalLong.of(since))));
        boolean due =
                known.stoppedBecause().isPresent()
                        || known.stepDown().flatMap(LeaderMemory.StepDown::failure).isPresent()
                        || s.since(since).compareTo(Stalls.limit(s, Stall.Cause.DISK_HANGS)) > 0;
        if (!due) {
            return waits(down);
        }
        return FailedLeaderRules.handOver(down, known.stoppedBecause().orElse(FOUND))
                .orElseGet(() -> StalledLeaderRules.needsOperator(down, FOUND).after(AGAIN));
    }

    private static Decision waits(Situation s) {
        return Decision.of(
                        "server.waits-for-disk",
                        FOUND
                                + ". The agent continues when they have ended. Repair the storage, or restart the machine",
                        s.memory())
                .asWarning()
                .after(AGAIN);
    }
}
