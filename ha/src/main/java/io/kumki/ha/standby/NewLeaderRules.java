package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.util.Optional;

/**
 * How a running standby gets from one leader to the next. It follows at once where that is safe,
 * because the new primary may have no other standby to confirm its commits.
 *
 * <p>Otherwise it first leaves the former leader. When a link returns, that machine's kernel still
 * delivers the WAL in its send buffer, even if the server is suspended or dead. The standby would
 * then pass the fork, and need a rewind.
 */
public final class NewLeaderRules {

    /** Earlier versions need a restart to change their upstream. */
    private static final int RELOADS_UPSTREAM = 130_000;

    private NewLeaderRules() {}

    /** What must happen before the standby follows this target; empty if it may follow now. */
    static Optional<Decision> beforeFollowing(Situation s, StandbyTarget target) {
        Optional<Member> leader =
                s.cluster()
                        .leaderMember()
                        .filter(_ -> !s.followsRemote())
                        .filter(member ->
                                target.upstream()
                                        .flatMap(Upstream::member)
                                        .equals(Optional.of(member.name())));
        if (leader.isEmpty()) {
            return RejoinRules.comparesFirst(s);
        }
        if (WalOrigin.isSharedWith(s, leader.get()) && hasReadLocalWal(s, leader.get())) {
            return Optional.empty();
        }
        Optional<Decision> delay =
                s.leaderAwaitsPromotion()
                        ? RejoinRules.waitsForLeader(s, target.upstream())
                        : RejoinRules.comparesFirst(s);
        return delay.map(waits ->
                WalOrigin.writer(s)
                        .filter(former -> !former.equals(leader.get().name()))
                        .flatMap(former -> leaves(s, "follower.leaves-former-leader", former))
                        .orElse(waits));
    }

    /**
     * A new stream overwrites the current segment from its start. So the leader must first have
     * shown that its WAL isn't damaged, because this standby may have the last good copy.
     */
    private static boolean hasReadLocalWal(Situation s, Member leader) {
        return leader.status().primary()
                || leader.wal().timeline() == s.timeline()
                        && leader.wal()
                                .replayed()
                                .filter(replayed -> replayed.compareTo(s.position()) >= 0)
                                .isPresent();
    }

    /** A standby that can't win leaves a lost leader as soon as the election begins. */
    public static Optional<Decision> inElection(Situation s) {
        boolean cantWin =
                SyncKey.syncActive(s)
                        && !SyncKey.votesCount(s)
                        && !s.cluster().sync().names(s.me())
                        && !s.cluster().failover().present();
        return WalOrigin.writer(s)
                .filter(former -> cantWin && s.machines().silent().contains(former))
                .flatMap(former -> leaves(s, "election.leaves-former-leader", former));
    }

    private static Optional<Decision> leaves(Situation s, String rule, MemberName former) {
        boolean due =
                !s.memory().standby().detached()
                        && !s.paused()
                        && !s.followsRemote()
                        && !s.self().tags().nostream()
                        && s.self().tags().replicatefrom().isEmpty()
                        && s.server().answer().orElseThrow().info().version() >= RELOADS_UPSTREAM;
        return due
                ? Optional.of(
                        Decision.of(
                                rule,
                                former
                                        + " doesn't lead any more, so this standby takes no more WAL from it",
                                s.memory(),
                                new Action.Start(new Operation.Follow(StandbyTarget.DETACHED))))
                : Optional.empty();
    }
}
