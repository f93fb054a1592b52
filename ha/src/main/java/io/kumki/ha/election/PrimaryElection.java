package io.kumki.ha.election;

import static io.kumki.ha.election.Election.ask;
import static io.kumki.ha.election.Election.electorate;
import static io.kumki.ha.election.Election.take;
import static io.kumki.ha.keys.OtherMembers.answers;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.history.LeaderKeyAdoption;
import io.kumki.ha.history.StaleData;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncTakeover;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The leader key is free, and the local server is a primary: it takes the key or stops. */
public final class PrimaryElection {

    private PrimaryElection() {}

    /** A primary without a key: it led, and the key vanished; or its agent is new. */
    static Decision decide(Situation s, LocalServer.Answer.Primary primary) {
        if (s.paused()) {
            return PausedPrimary.decide(s, primary, electorate(s));
        }
        int clusterTimeline = s.cluster().history().clusterTimeline();
        if (primary.timeline() < clusterTimeline) {
            return fence(
                    s,
                    "election.stale-primary-stops",
                    "this primary is on timeline "
                            + primary.timeline()
                            + ", the cluster on "
                            + clusterTimeline);
        }
        Optional<String> stale =
                StaleData.begunByAnother(s, primary.timeline()).filter(_ -> !mayBeRenamedLeader(s));
        if (stale.isPresent() && !Requests.askedForByHand(s)) {
            return fence(s, "election.stale-primary-stops", stale.get());
        }
        return takesKeyBack(s, primary.timeline());
    }

    /**
     * A primary that its guard holds can't be asked for its timeline. But a successor writes the
     * sync key before its promotion, so that key shows whether there is one.
     */
    public static Decision whileHeld(Situation s) {
        return s.cluster().sync().leader().equals(Optional.of(s.me()))
                ? takesKeyBack(s, s.cluster().history().clusterTimeline())
                : fence(s, "election.primary-not-synchronous", SyncTakeover.whyItMayLack(s));
    }

    private static Decision takesKeyBack(Situation s, int timeline) {
        boolean onlyMarked = RollbackMark.is(s.cluster().sync()) && s.leadsByClock();
        if (!onlyMarked && !SyncTakeover.hasEveryCommit(s)) {
            return fence(s, "election.primary-not-synchronous", SyncTakeover.whyItMayLack(s));
        }
        List<Member> others = electorate(s);
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return ask(
                    s,
                    "election.primary-asks",
                    "the leader key is free, and the local server is a primary",
                    others);
        }
        for (Map.Entry<MemberName, PeerAnswer> answer : answers(s).entrySet()) {
            if (answer.getValue() instanceof PeerAnswer.Reached reached
                    && (reached.primary()
                            || reached.timeline() > timeline
                                    && reached.foreignTimeline().isEmpty())) {
                return fence(
                        s,
                        "election.primary-meets-newer",
                        answer.getKey()
                                + (reached.primary()
                                        ? " is a primary too"
                                        : " is on timeline " + reached.timeline()));
            }
        }
        if (mayHaveSuccessor(s)) {
            return Decision.of(
                            "election.primary-leaves-key",
                            "this primary can't reach its synchronous standbys, so it leaves the free leader key to them for "
                                    + Ranking.PATIENCE.toSeconds()
                                    + " s",
                            s.memory())
                    .after(OtherMembers.SOON);
        }
        return take(s, "election.primary-takes-key-back", "no member has seen another primary");
    }

    /** The standbys have probably freed the key, and no commit would be confirmed here. */
    private static boolean mayHaveSuccessor(Situation s) {
        SyncState sync = s.cluster().sync();
        long unreachable =
                sync.standbys().stream()
                        .filter(name -> answers(s).get(name) instanceof PeerAnswer.Unreachable)
                        .count();
        return s.settings().fastFailover()
                && unreachable > sync.syncQuorum()
                && Election.isPatient(s)
                && s.leaseLeft().compareTo(s.stopMargin().multipliedBy(2)) > 0;
    }

    /** The history keeps the name that a leader had at its promotion. */
    private static boolean mayBeRenamedLeader(Situation s) {
        return StaleData.ledLast(s) || LeaderKeyAdoption.feedsMember(s) || electorate(s).isEmpty();
    }

    private static Decision fence(Situation s, String rule, String reason) {
        return Decision.of(rule, reason, s.memory(), new Action.Fence()).atOnce();
    }
}
