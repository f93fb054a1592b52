package io.kumki.agent.ha;

import java.time.Duration;
import java.util.Optional;

/**
 * An operation is running. The turn keeps the leadership, and cancels work that is no longer
 * allowed.
 */
final class OngoingRules {

    /** A checkpoint before a stop usually takes less. */
    private static final Duration LONG_STOP = Duration.ofSeconds(60);

    private OngoingRules() {}

    /**
     * A clean stop of a leader may take as long as it needs, because a hard one could lose commits.
     * When that is too long an operator decides.
     */
    static Optional<Decision> stopHangs(Situation s) {
        Situation.Ongoing stop = s.ongoing().orElseThrow();
        Duration takes = s.since(stop.startedNanos());
        Duration limit = Durations.longer(LONG_STOP, s.settings().primaryStartTimeout());
        boolean hangs =
                s.iHoldKey()
                        && stop.operation() instanceof Operation.StepDown
                        && takes.compareTo(limit) > 0;
        return hangs
                ? Optional.of(
                        Decision.of(
                                        "switchover.stop-needs-person",
                                        "the server takes no writes and has been stopping for "
                                                + takes.toSeconds()
                                                + " s. Its checkpoint may take long. If it hangs,"
                                                + " stop it by force with: "
                                                + LongVacancy.FAILOVER,
                                        s.memory())
                                .needingOperator()
                                .after(Duration.ofSeconds(1)))
                : Optional.empty();
    }

    static Optional<Decision> decide(Situation s) {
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
            // a server can also hang before a standby has received its last record
            Optional<Decision> next =
                    early.filter(step -> !step.actions().isEmpty())
                            .or(() -> stopHangs(s))
                            .or(() -> early);
            if (next.isPresent()) {
                return next;
            }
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
        return Optional.of(asked ? underWay.after(Duration.ofSeconds(1)) : underWay);
    }
}
