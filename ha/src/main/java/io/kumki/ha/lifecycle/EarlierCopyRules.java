package io.kumki.ha.lifecycle;

import io.kumki.ha.fencing.FencingRules;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.leader.PromotionRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.RejoinRules;
import io.kumki.ha.standby.Repair;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The local data is an {@link EarlierCopy}. It leads only if an operator chooses it. */
public final class EarlierCopyRules {

    private static final Duration SOON = Duration.ofMillis(200);

    private EarlierCopyRules() {}

    /**
     * Applies in maintenance mode too. Standbys would stream from this server, and overwrite
     * acknowledged commits with its different WAL.
     */
    public static Optional<Decision> stops(Situation s) {
        if (s.server().postmaster() == LocalServer.Postmaster.STOPPED
                || !EarlierCopy.isMarked(s) && !EarlierCopy.needsMarker(s)) {
            return Optional.empty();
        }
        String why =
                EarlierCopy.why(s).orElseThrow()
                        + ". The server is stopped, so that it can't overwrite the standbys' WAL";
        return Optional.of(
                FencingRules.fencing(s)
                        ? Decision.of("fence.earlier-copy", why, s.memory()).after(SOON)
                        : Decision.of(
                                        "fence.earlier-copy",
                                        why,
                                        s.memory().withoutStepDown(),
                                        new Action.Fence())
                                .atOnce());
    }

    /** This member holds the leader key, so its data was replaced or an operator chose it. */
    public static Optional<Decision> leader(Situation s) {
        // a standby that was restarted for its promotion has been checked, and may still be
        // replaying
        if (!s.iHoldKey() || s.ongoing().isPresent() || s.memory().leader().archiveChecked()) {
            return Optional.empty();
        }
        Optional<String> why = EarlierCopy.why(s);
        return why.isEmpty() || Requests.askedForByHand(s) && s.server().standby()
                ? EarlierCopy.gap(s).map(gap -> accepts(s, gap))
                : Optional.of(
                        PromotionRules.givesBothKeysBack(
                                s,
                                Optional.empty(),
                                "leader.earlier-copy-gives-up-lead",
                                why.get()));
    }

    /** Removes the evidence, which could stop this standby after its promotion. */
    private static Decision accepts(Situation s, String gap) {
        return new Decision(
                "leader.accepts-earlier-copy",
                gap
                        + ". It leads anyway, because "
                        + (Requests.askedForByHand(s)
                                ? "an operator chose it"
                                : "replication is asynchronous"),
                List.of(
                        new Action.PublishStatus(
                                s.cluster().status().withWriter(Optional.empty()))),
                s.memory(),
                new Decision.Next.AtOnce(),
                Decision.Severity.WARNING);
    }

    /**
     * Marked data is never started. It diverged within a timeline, which neither PostgreSQL nor
     * {@code pg_rewind} notices, so only a new base backup fixes it.
     */
    public static Optional<Decision> staysDown(Situation s) {
        if (!EarlierCopy.isMarked(s)) {
            return Optional.empty();
        }
        String why = EarlierCopy.why(s).orElseThrow();
        if (s.otherLeads() && !s.reached(s.memory().rejoin().retryAtNanos())) {
            return Optional.of(
                    Decision.of("rejoin.waits-to-retry", why, s.memory()).after(s.untilRetry()));
        }
        if (s.otherLeads()) {
            return Repair.clone(s, why).or(() -> Optional.of(RejoinRules.needsOperator(s, why)));
        }
        return Optional.of(
                Decision.of(
                                "data.earlier-copy",
                                why
                                        + ". It isn't started. Put the real data back, or start another member."
                                        + " If you want this data, follow the steps in its file kumki.earlier-copy",
                                s.memory())
                        .needingOperator());
    }
}
