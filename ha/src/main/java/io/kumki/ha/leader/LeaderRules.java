package io.kumki.ha.leader;

import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import io.kumki.ha.sync.SyncTakeover;
import java.util.Optional;

/** This member holds the leader key, and its server is up. */
public final class LeaderRules {

    private LeaderRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (!s.iHoldKey()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (s.server().answer().orElse(null)) {
                    case null -> StalledLeaderRules.decide(s);
                    case LocalServer.Answer.Primary _ ->
                            ofStandbyCluster(s) && !s.paused()
                                    ? StandbyLeaderRules.demotes(s)
                                    : primary(s);
                    case LocalServer.Answer.Standby standby ->
                            ofStandbyCluster(s)
                                    ? StandbyLeaderRules.leads(s, standby)
                                    : PromotionRules.decide(s);
                });
    }

    private static boolean ofStandbyCluster(Situation s) {
        return s.followsRemote();
    }

    private static Decision primary(Situation s) {
        if (s.self().unguarded().isPresent() && !s.paused()) {
            return Decision.of(
                            "leader.unguarded-stops",
                            s.self().unguarded().get(),
                            s.memory().withoutStepDown(),
                            new Action.Fence())
                    .atOnce();
        }
        Optional<String> ended = TimelineCheck.ended(s).filter(_ -> !s.paused());
        if (ended.isPresent()) {
            return Decision.of(
                            "leader.ended-line-stops",
                            ended.get(),
                            s.memory().withoutStepDown(),
                            new Action.Fence())
                    .atOnce();
        }
        if (!SyncTakeover.mayClaim(s)) {
            return notSynchronous(s);
        }
        Optional<Stall> stall = Stalls.of(s);
        if (stall.filter(found -> !found.allowsCleanStop()).isPresent()) {
            return StalledLeaderRules.decide(s);
        }
        Optional<Decision> request = StepDownRules.answersRequest(s);
        if (request.isPresent()) {
            return request.get();
        }
        Optional<Decision> crashes = CrashRules.handsOverWhileUp(s);
        if (crashes.isPresent()) {
            return crashes.get();
        }
        if (stall.filter(Stall::blocksWrites).isPresent()) {
            return StalledLeaderRules.decide(s);
        }
        Decision holds =
                Decision.of(
                        "leader.holds-lock",
                        "no action. I am (" + s.me() + "), the leader with the lock",
                        s.memory());
        return Requests.untilScheduled(s)
                .filter(left -> left.compareTo(s.settings().timing().loopWait()) < 0)
                .map(holds::after)
                .orElse(holds);
    }

    /** Another member took over the sync key, and how this one got the leader key isn't known. */
    private static Decision notSynchronous(Situation s) {
        return s.paused()
                ? Decision.of(
                        "pause.not-synchronous-gives-up-lead",
                        SyncTakeover.whyItMayLack(s),
                        s.memory(),
                        new Action.ReleaseLeadership(Optional.empty()))
                : Decision.of(
                                "leader.not-synchronous-stops",
                                SyncTakeover.whyItMayLack(s),
                                s.memory().withoutStepDown(),
                                new Action.Fence())
                        .atOnce();
    }
}
