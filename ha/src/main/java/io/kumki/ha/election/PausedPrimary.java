package io.kumki.ha.election;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.history.StaleData;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncTakeover;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * No member holds the leader key in maintenance mode, and the local server is a primary: may it
 * take the key?
 *
 * <p>Maintenance mode stops no server. So an operator may have started old data, or a former
 * primary still runs beside the one that replaced it. If such a server led, the members with the
 * newer data would be made to follow it. It therefore takes the key only under the conditions that
 * hold outside maintenance mode. A failover by hand that names this member overrides them.
 */
final class PausedPrimary {

    private PausedPrimary() {}

    static Decision decide(Situation s, Answer.Primary primary, List<Member> others) {
        if (Requests.askedForByHand(s)) {
            return onRequest(s, others);
        }
        int clusterTimeline = s.cluster().history().clusterTimeline();
        Optional<String> stale = StaleData.why(s, primary.timeline());
        if (stale.isPresent()) {
            return waits(s, "pause.primary-is-stale", stale.get());
        }
        if (EtcdRollback.commitsInDoubt(s)) {
            Optional<Decision> setBack =
                    s.leadsByClock()
                            ? Optional.empty()
                            : RollbackElection.barsLeadership(s, primary);
            if (setBack.isPresent()) {
                return setBack.get();
            }
        } else if (!SyncTakeover.hasEveryCommit(s)) {
            return waits(s, "pause.primary-not-synchronous", SyncTakeover.whyItMayLack(s));
        }
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return asks(s, others);
        }
        return newer(s, primary, clusterTimeline)
                .map(why -> waits(s, "pause.primary-meets-newer", why))
                .orElseGet(() ->
                        Election.take(
                                s,
                                "pause.primary-takes-free-key",
                                "maintenance mode; this server is a primary, and no member that"
                                        + " answers has newer data"));
    }

    /** No request overrides failsafe mode, because the last leader may be running without etcd. */
    private static Decision onRequest(Situation s, List<Member> others) {
        if (s.settings().failsafeMode() && s.peers().isEmpty() && !others.isEmpty()) {
            return asks(s, others);
        }
        return FailsafeRules.barsLeadership(s)
                .orElseGet(() ->
                        Election.take(
                                s,
                                "election.requested",
                                "a " + s.cluster().failover().actionName() + " names this member"));
    }

    private static Decision asks(Situation s, List<Member> others) {
        return Election.ask(
                s,
                "pause.primary-asks",
                "the leader key is free, and this server is a primary",
                others);
    }

    /** A member whose data may be newer than this server's. */
    private static Optional<String> newer(Situation s, Answer.Primary primary, int cluster) {

        for (Map.Entry<MemberName, PeerAnswer> entry :
                s.peers().orElse(new TreeMap<>()).entrySet()) {
            if (!(entry.getValue() instanceof PeerAnswer.Reached other)) {
                continue;
            }
            if (other.timeline() > primary.timeline() && other.foreignTimeline().isEmpty()) {
                return Optional.of(entry.getKey() + " is on timeline " + other.timeline());
            }
            // one that is behind the cluster's timeline is barred itself
            if (other.primary() && other.timeline() >= cluster && !StaleData.ledLast(s)) {
                return Optional.of(
                        entry.getKey() + " is a primary too, and this one didn't lead last");
            }
        }
        return StaleData.unpublishedPromotion(s, primary.timeline());
    }

    private static Decision waits(Situation s, String rule, String why) {
        return Decision.of(
                rule,
                why
                        + ". Maintenance mode stops no server, but this one doesn't get the leader"
                        + " key by itself. If it must lead, although newer commits may be lost:"
                        + " kumkictl failover --candidate "
                        + s.me(),
                s.memory());
    }
}
