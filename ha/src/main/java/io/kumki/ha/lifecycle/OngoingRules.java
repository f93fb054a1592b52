package io.kumki.ha.lifecycle;

import io.kumki.ha.leader.HandOverRules;
import io.kumki.ha.leader.SlowRecovery;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/**
 * An operation is running. The turn keeps the leadership, and cancels work that is no longer
 * allowed.
 */
public final class OngoingRules {

    private OngoingRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.ongoing().isEmpty()) {
            return Optional.empty();
        }
        Situation.Ongoing ongoing = s.ongoing().get();
        if (ongoing.operation() instanceof Operation.Promote && !s.iHoldKey() && !s.paused()) {
            return Optional.of(
                    Decision.of(
                                    "promote.lost-the-key",
                                    "the leader key is gone while the promotion runs",
                                    s.memory(),
                                    new Action.CancelOperation())
                            .after(Duration.ofMillis(200)));
        }
        if (ongoing.operation() instanceof Operation.Restart && s.otherLeads() && s.couldWrite()) {
            // outside maintenance mode it is fenced
            return Optional.of(
                    Decision.of(
                                    "restart.lost-the-key",
                                    s.cluster().leader().orElseThrow()
                                            + " took the leader key during the restart of this"
                                            + " primary, so it isn't started again",
                                    s.memory(),
                                    new Action.CancelOperation())
                            .after(Duration.ofMillis(200)));
        }
        if (ongoing.operation() instanceof Operation.StepDown) {
            Optional<Decision> early = HandOverRules.releasesEarly(s);
            if (early.isPresent()) {
                return early;
            }
        }
        boolean recovers =
                ongoing.operation() instanceof Operation.StartPrimary start
                        && start.afterCrash()
                        && SlowRecovery.applies(s);
        Optional<Decision> quicker = recovers ? SlowRecovery.handsOver(s) : Optional.empty();
        if (quicker.isPresent()) {
            return quicker;
        }
        Decision underWay =
                Decision.of(
                        "operation.under-way",
                        ongoing.operation().title()
                                + " has been running for "
                                + s.since(ongoing.startedNanos()).toSeconds()
                                + " s",
                        s.memory());
        boolean asked = s.iHoldKey() && s.cluster().failover().present();
        return Optional.of(
                asked || recovers || s.finishesStop()
                        ? underWay.after(Duration.ofSeconds(1))
                        : underWay);
    }
}
