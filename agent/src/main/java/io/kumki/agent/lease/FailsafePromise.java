package io.kumki.agent.lease;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.NodeControl.FailsafeAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * This member's promise in failsafe mode: another member stays leader without etcd, and this one
 * doesn't run for leader until the promise ends.
 *
 * <p>A promise and a candidacy exclude each other. Both happen on the loop's context. After a
 * request for the leader key, nothing is promised until etcd shows the holder.
 */
public final class FailsafePromise {

    private Optional<FailsafeCall> leader = Optional.empty();
    private long untilNanos;
    private boolean mayHoldKey;
    private Leadership shownLeadership = new Leadership.Vacant();

    /** Answers a leader that asks. */
    public FailsafeAnswer answer(FailsafeCall call, Situation s) {
        if (!s.settings().failsafeMode()) {
            return new FailsafeAnswer.ModeOff();
        }
        boolean leads = mayHoldKey || s.iHoldKey() || s.leadsByClock() || s.couldWrite();
        if (leads || call.name().equals(s.me())) {
            return new FailsafeAnswer.RunningAsLeader();
        }
        Optional<MemberName> successor = successor(call.name(), s);
        if (successor.isPresent()) {
            return new FailsafeAnswer.Replaced(successor.get().value());
        }
        if (mayBeFreed(call.name(), s)) {
            return new FailsafeAnswer.Replaced("being replaced");
        }
        Duration ttl = s.settings().timing().ttl();
        leader = Optional.of(call);
        untilNanos = s.nowNanos() + ttl.toNanos();
        return new FailsafeAnswer.Accepted(
                s.position().isZero() ? Optional.empty() : Optional.of(s.position()), ttl);
    }

    /**
     * A primary whose clock stood still may call after it was replaced. This member would follow
     * it, and confirm commits that the leader in the key {@code sync} lacks.
     */
    private Optional<MemberName> successor(MemberName caller, Situation s) {
        // a new leader writes the key "sync" just after it has taken the leader key
        return shownLeadership.heldBy(caller)
                ? Optional.empty()
                : s.cluster().sync().leader().filter(named -> !named.equals(caller));
    }

    /**
     * A leader key that is gone before its member key was freed, and an election is under way. This
     * member must not follow the caller again after its vote.
     */
    private boolean mayBeFreed(MemberName caller, Situation s) {
        boolean keyGoneEarly =
                !shownLeadership.heldBy(caller)
                        && s.cluster()
                                .member(caller)
                                .filter(member -> member.leaseId() != 0)
                                .isPresent();
        boolean voted =
                s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                        && !standby.confirms()
                        && s.synchronousMode() == ClusterSettings.SynchronousMode.QUORUM
                        && s.cluster().sync().namesStandby(s.me());
        return FastFailover.keyMayBeFreed(s.cluster(), s.settings()) && (keyGoneEarly || voted);
    }

    /** The leader that this member has confirmed. */
    public Optional<MemberName> leader(long nowNanos) {
        return leader.filter(_ -> untilNanos - nowNanos > 0).map(FailsafeCall::name);
    }

    /** End of the promise, if there is one. */
    public OptionalLong until(long nowNanos) {
        return leader(nowNanos).isPresent() ? OptionalLong.of(untilNanos) : OptionalLong.empty();
    }

    /** A request for the leader key goes out. */
    public void asksForKey() {
        mayHoldKey = true;
    }

    /** The store answered, and what it shows is known. */
    public void storeShown(Leadership shown) {
        shownLeadership = shown;
        mayHoldKey = false;
    }

    /** A view whose leader key is free or unknown, with the promised leader's positions. */
    public ClusterView complete(ClusterView view, long nowNanos) {
        boolean known = view.leadership() instanceof Leadership.Held;
        if (known || leader(nowNanos).isEmpty()) {
            return view;
        }
        FailsafeCall call = leader.orElseThrow();
        SortedMap<MemberName, Member> members = new TreeMap<>(view.members());
        members.putIfAbsent(call.name(), member(call));
        ClusterView completed = view.withMembers(members).withStatus(status(view, call));
        return view.leadership() instanceof Leadership.Vacant
                ? completed.withLeadership(Leadership.Held.byFailsafeCall(call.name()))
                : completed;
    }

    private static ClusterStatus status(ClusterView view, FailsafeCall call) {
        if (call.slots().isEmpty()) {
            return view.status();
        }
        SortedMap<String, Lsn> slots = call.slots().get();
        return view.status()
                .withLeaderLsn(
                        Optional.ofNullable(slots.get(SlotNames.of(call.name())))
                                .or(view.status()::leaderLsn))
                .withSlots(slots)
                .withWriter(view.status().writerIf(call.name()));
    }

    private static Member member(FailsafeCall call) {
        return new Member(
                call.name(),
                new Member.Addresses(
                        Optional.of(call.connUrl()).filter(url -> !url.isEmpty()),
                        Optional.of(call.apiUrl()).filter(url -> !url.isEmpty()),
                        Optional.empty()),
                Member.Status.of(ServerState.RUNNING, ServerRole.PRIMARY, ""),
                Member.WalProgress.UNKNOWN,
                Tags.NONE,
                0);
    }
}
