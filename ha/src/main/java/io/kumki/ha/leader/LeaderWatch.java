package io.kumki.ha.leader;

import io.kumki.ha.election.CrashLoop;
import io.kumki.ha.fencing.FencingRules;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.model.LeaderMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.ReplayPace;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.FailedPromotions;
import io.kumki.ha.sync.SyncTakeover;
import java.util.Optional;
import java.util.OptionalLong;

/** Follows this member's leadership and its server's health from turn to turn. */
public final class LeaderWatch {

    private LeaderWatch() {}

    /**
     * @param observed the other parts of the memory, with this turn's observations
     */
    public static LeaderMemory observe(Situation s, Memory observed) {
        LeaderMemory known =
                s.memory()
                        .leader()
                        .withCrashes(CrashLoop.refresh(s))
                        .withWasVacant(
                                s.server().answer().isEmpty()
                                        && (s.vacant() || s.memory().leader().wasVacant()))
                        .withLeaseGap(LeaseGapRules.refresh(s))
                        .withPromotions(FailedPromotions.refresh(s.withMemory(observed)));
        if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary) {
            known = known.withReplay(known.replay().look(primary, s.nowNanos()));
        } else if (s.server().standby()) {
            known = known.withReplay(ReplayPace.UNKNOWN);
        }
        if (s.iHoldKey() && s.server().primary() && SyncTakeover.mayClaim(s)) {
            known = known.withLeadLapsed(false);
        } else if (leadLapses(s.withMemory(observed.withLeader(known)))) {
            known = known.withLeadLapsed(true);
        }
        if (!s.iHoldKey() || !s.server().standby()) {
            known = known.withArchiveChecked(false);
        }
        if (!s.iHoldKey() && !s.etcdSilent()) {
            return known.withCrashedSince(OptionalLong.empty()).withStepDown(Optional.empty());
        }
        if (!s.server().running() || s.ongoing().isPresent()) {
            known = known.withDownSeenNanos(OptionalLong.of(s.nowNanos()));
        }
        // a hung server that is being killed gives errors, which mustn't count as its recovery
        if (s.server().running() && !s.server().silent() && !FencingRules.fencing(s)) {
            known = known.withCrashedSince(OptionalLong.empty());
        } else if (s.iHoldKey() && s.server().silent() && known.crashedSinceNanos().isEmpty()) {
            known = known.withCrashedSince(OptionalLong.of(s.nowNanos()));
        }
        return known.withShutdown(s.ongoing().flatMap(Situation.Ongoing::shutdown), s.nowNanos());
    }

    /** An agent that hangs within a turn may renew an ended lease before any rule sees that end. */
    private static boolean leadLapses(Situation s) {
        return s.leaseRanOut() || LeaseGapRules.happened(s) || !s.iHoldKey() && !s.etcdSilent();
    }
}
