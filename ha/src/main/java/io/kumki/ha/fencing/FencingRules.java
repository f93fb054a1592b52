package io.kumki.ha.fencing;

import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/**
 * A server that may take writes is stopped by force as soon as this member can't prove that it
 * leads. Not in maintenance mode: there an operator decides.
 */
public final class FencingRules {

    private FencingRules() {}

    /**
     * The deadline of the last renewal passed (the agent or the machine slept, or a stop took too
     * long).
     */
    public static Optional<Decision> stopsWhenLeaseRanOut(Situation s) {
        if (s.paused() || !s.leaseRanOut() || !s.couldWrite() || fencing(s)) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "fence.lease-ran-out",
                                s.lease().endsWithReset()
                                        ? "the watchdog wasn't kept alive: the machine may be reset"
                                        : "the lease ended "
                                                + s.since(s.lease().endNanos().getAsLong())
                                                        .toMillis()
                                                + " ms ago: another member may lead",
                                s.memory().withoutStepDown(),
                                new Action.Fence())
                        .atOnce());
    }

    public static Optional<Decision> stopsWhenAnotherLeads(Situation s) {
        if (s.paused() || !s.otherLeads() || !(s.couldWrite() || delaysRejoin(s)) || fencing(s)) {
            return Optional.empty();
        }
        // an operator may start a primary during that work
        if (!s.server().primary()
                && s.ongoing().filter(work -> worksOnFiles(work.operation())).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "fence.another-leads",
                                s.cluster().leader().orElseThrow() + " holds the leader key",
                                s.memory(),
                                new Action.Fence())
                        .atOnce());
    }

    /**
     * After a switchover the old primary may archive for a few seconds, unless commits wait for it.
     * The agent archives the rest beside the standby.
     */
    private static boolean delaysRejoin(Situation s) {
        boolean commitsWait =
                s.settings().synchronousModeStrict() && s.cluster().members().size() <= 2;
        return s.finishesStop() && !s.endingAsked() && (commitsWait || s.yieldIsOver());
    }

    /** Stops a primary if another agent holds the leader key under this member's name. */
    public static Optional<Decision> stopsWhenNamesakeLeads(Situation s) {
        if (s.paused() || !s.namesakeLeads() || !s.couldWrite() || fencing(s)) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "fence.namesake-leads",
                                IdentityRules.NAMESAKE
                                        + ", and no standby streams from this server",
                                s.memory().withoutStepDown(),
                                new Action.Fence())
                        .atOnce());
    }

    /**
     * An earlier agent asked for the promotion, so nothing watches it or ends it in time. If this
     * member still leads, it starts the server again and repeats the promotion.
     */
    public static Optional<Decision> stopsInheritedPromotion(Situation s) {
        if (s.paused() || !s.server().promotionAsked() || s.ongoing().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "fence.unfinished-promotion",
                                "an earlier promotion hasn't ended, and could make this server a primary at any time",
                                s.memory(),
                                new Action.Fence())
                        .atOnce());
    }

    /** A hard stop is already under way. */
    public static boolean fencing(Situation s) {
        return s.ongoing().isPresent()
                && s.ongoing().get().operation() instanceof Operation.FenceStop;
    }

    /** Work on the files of a server that has no clients. */
    private static boolean worksOnFiles(Operation operation) {
        return operation instanceof Operation.Clone
                || operation instanceof Operation.Rewind
                || operation instanceof Operation.SingleUserRecovery;
    }
}
