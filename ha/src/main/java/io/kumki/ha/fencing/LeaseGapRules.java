package io.kumki.ha.fencing;

import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaseGap;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * After a {@link LeaseGap}, the leader asks the other members before its server becomes a primary.
 */
public final class LeaseGapRules {

    public static final String DOUBT =
            "this member's lease may have ended, but etcd still has its leader key";

    private LeaseGapRules() {}

    /** What this turn shows. */
    public static LeaseGap refresh(Situation s) {
        if (s.etcdSilent()) {
            return s.memory().leader().leaseGap();
        }
        if (!s.iHoldKey() || !(s.cluster().leadership() instanceof Leadership.Held held)) {
            return LeaseGap.NONE;
        }
        long term = held.createRevision();
        return new LeaseGap(
                term, s.lease().leaderUntilNanos().orElse(s.nowNanos()), doubt(s, term));
    }

    private static OptionalLong doubt(Situation s, long term) {
        LeaseGap before = s.memory().leader().leaseGap();
        if (s.server().primary() && s.ongoing().isEmpty()) {
            return OptionalLong.empty();
        }
        if (term != before.term()) {
            // RecoveryRules asks for a new agent's stopped primary
            boolean inherited =
                    s.memory().election().lastLocked().isEmpty()
                            && s.memory().election().vacancy().isEmpty()
                            && s.memory().leader().leadLapsed()
                            && s.server()
                                    .control()
                                    .filter(LocalServer.ControlData::standbySignal)
                                    .isPresent();
            return inherited ? OptionalLong.of(s.nowNanos()) : OptionalLong.empty();
        }
        long longest = EtcdRollback.longestLead(s.settings().timing()).toNanos();
        return s.nowNanos() - before.leaseEndNanos() > 0
                ? OptionalLong.of(s.nowNanos() + longest)
                : before.doubtUntilNanos();
    }

    /** Whether {@link #barsPrimary} must be consulted before the server becomes a primary. */
    public static boolean happened(Situation s) {
        return s.memory().leader().leaseGap().doubtUntilNanos().isPresent();
    }

    /** How long another member may still lead with a lost lease; zero or negative if none can. */
    public static Duration doubtLeft(Situation s) {
        return Duration.ofNanos(
                s.memory().leader().leaseGap().doubtUntilNanos().orElse(s.nowNanos())
                        - s.nowNanos());
    }

    /** Empty if the server may become a primary. */
    public static Optional<Decision> barsPrimary(Situation s) {
        if (!happened(s) || Requests.askedForByHand(s)) {
            return Optional.empty();
        }
        List<Member> asked = OtherMembers.toAsk(s, Optional.empty());
        if (s.peers().isEmpty() && !asked.isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "leader.asks-after-absence",
                            DOUBT + ": asking whether another member has led since",
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        SortedMap<MemberName, String> led = new TreeMap<>();
        SortedMap<MemberName, String> mayLead = new TreeMap<>();
        int newest = Math.max(s.timeline(), s.memory().history().timelines().newest());
        OtherMembers.answers(s)
                .forEach((name, answer) -> {
                    showsLaterLeader(answer, newest).ifPresent(why -> led.put(name, why));
                    mayLead(answer).ifPresent(why -> mayLead.put(name, why));
                });
        if (!led.isEmpty()) {
            return Optional.of(givesUp(s, led));
        }
        return doubtLeft(s).isPositive() && !mayLead.isEmpty()
                ? Optional.of(waits(s, mayLead))
                : Optional.empty();
    }

    /** A primary that gives no position has the role "demoted" while its agent can't reach etcd. */
    private static Optional<String> mayLead(PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.Unreachable(String why) -> Optional.of("not reachable: " + why);
            case PeerAnswer.NoPosition(ServerState state, ServerRole role, _) ->
                    role.is(ServerRole.REPLICA, ServerRole.UNINITIALIZED)
                            ? Optional.empty()
                            : Optional.of("its server isn't a standby, and is \"" + state + "\"");
            case PeerAnswer.Reached _ -> Optional.empty();
        };
    }

    /**
     * @param newest the last timeline that this member knows
     */
    public static Optional<String> showsLaterLeader(PeerAnswer answer, int newest) {
        if (!(answer instanceof PeerAnswer.Reached other)) {
            return Optional.empty();
        }
        if (other.primary()) {
            return Optional.of("it is a primary");
        }
        return other.timeline() > newest && other.foreignTimeline().isEmpty()
                ? Optional.of("it is on timeline " + other.timeline())
                : Optional.empty();
    }

    private static Decision waits(Situation s, SortedMap<MemberName, String> why) {
        return Decision.of(
                        "leader.waits-after-absence",
                        DOUBT
                                + ". If etcd was restored from a backup, another member may still lead: "
                                + OtherMembers.describe(why)
                                + ". Start that member, or wait "
                                + doubtLeft(s).toSeconds()
                                + " s",
                        s.memory())
                .after(OtherMembers.SOON);
    }

    /** The member also stays out of elections for as long as the other leader's lease may last. */
    private static Decision givesUp(Situation s, SortedMap<MemberName, String> why) {
        return Decision.of(
                        "leader.replaced-gives-up-lead",
                        "etcd has this member's leader key, but another member has led since: "
                                + OtherMembers.describe(why),
                        s.memory()
                                .inElection(it ->
                                        it.withYieldUntilNanos(
                                                s.memory().leader().leaseGap().doubtUntilNanos())),
                        new Action.ReleaseLeadership(Optional.empty()))
                .atOnce();
    }
}
