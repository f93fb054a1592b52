package io.kumki.ha.fencing;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.GuardStatus;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LeaderMemory.RefusedWrite;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.ShortLease.Beats;
import io.kumki.ha.model.Situation;
import io.kumki.ha.slots.LogicalSlots;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The lease guard's orders for the short lease ({@code docs/dev/fence.md}). A guard that is bound
 * to a revision stays so until no standby can free the leader key at that revision.
 */
public final class ShortLeaseRules {

    private ShortLeaseRules() {}

    /** Empty if the last order stays, because this member can't show that it has no successor. */
    public static Optional<Beats> beats(Situation s) {
        if (!holdsKeyOnOwnLease(s)) {
            // the next term as leader begins with a new revision
            return s.etcdSilent() || s.iHoldKey() || s.couldWrite() || s.server().notObserved()
                    ? Optional.empty()
                    : Optional.of(Beats.NONE);
        }
        SyncState sync = s.cluster().sync();
        long revision = FastFailover.revision(s.cluster());
        if (!namesMyStandbys(s)) {
            return Optional.of(Beats.NONE);
        }
        boolean wanted =
                FastFailover.isPrepared(s.cluster(), s.settings()) || guard(s).bound() == revision;
        List<Member> grantors =
                s.cluster().members().values().stream()
                        .filter(member -> wanted && sync.namesStandby(member.name()))
                        .filter(member -> member.guardKey().isPresent())
                        .toList();
        return Optional.of(new Beats(revision, FastFailover.grantsNeeded(sync), grantors));
    }

    /** A key on another lease may be that of another agent with this name. */
    private static boolean holdsKeyOnOwnLease(Situation s) {
        return s.iHoldKey()
                && s.cluster().leadership() instanceof Leadership.Held held
                && s.lease().leaseId().equals(OptionalLong.of(held.leaseId()));
    }

    private static boolean namesMyStandbys(Situation s) {
        SyncState sync = s.cluster().sync();
        return sync.leader().equals(Optional.of(s.me())) && !sync.standbys().isEmpty();
    }

    /**
     * Until when the server needs no hold. While the promises of failsafe mode last, no member
     * takes over. A clean stop has ended all sessions, and a hold would make it a crash. Only a
     * logical consumer is served during that stop.
     */
    public static OptionalLong waivedUntil(Situation s) {
        boolean stops =
                s.server().postmaster() == LocalServer.Postmaster.STOPPING
                        && s.ongoing()
                                .map(Situation.Ongoing::operation)
                                .filter(work ->
                                        work instanceof Operation.StepDown
                                                || work instanceof Operation.StopInTime)
                                .isPresent();
        if (stops && LogicalSlots.names(s).isEmpty()) {
            return s.lease().leaderUntilNanos();
        }
        return s.lease().keptUntilNanos().isPresent()
                ? s.lease().keptUntilNanos()
                : promisedUntil(s);
    }

    /**
     * Whether etcd answers, but has refused the escape. Only the members' promises can then end the
     * hold.
     */
    public static boolean cannotEscape(Situation s) {
        return holdsKeyOnOwnLease(s) && refusedWrite(s).isPresent();
    }

    /**
     * These promises outlast a renewal of the lease, but not the revision, which may have other
     * standbys.
     */
    static OptionalLong promisedUntil(Situation s) {
        return refusedWrite(s)
                .map(RefusedWrite::promisedUntilNanos)
                .filter(until -> !s.reached(until))
                .orElse(OptionalLong.empty());
    }

    /** The memory after etcd has refused a write to the sync key. */
    public static Memory afterRefusedWrite(Situation s) {
        OptionalLong kept = s.lease().keptUntilNanos();
        RefusedWrite refused =
                new RefusedWrite(
                        FastFailover.revision(s.cluster()),
                        kept.isPresent() ? kept : promisedUntil(s));
        return s.memory().inLeader(it -> it.withRefusedWrite(Optional.of(refused)));
    }

    private static Optional<RefusedWrite> refusedWrite(Situation s) {
        return s.memory()
                .leader()
                .refusedWrite()
                .filter(refused -> refused.revision() == guard(s).bound())
                .filter(refused ->
                        s.etcdSilent() || refused.revision() == FastFailover.revision(s.cluster()));
    }

    /**
     * The escape: the leader rewrites the sync key unchanged. That defeats every attempt to free
     * the leader key at this revision, so the guard's promise can end.
     */
    public static Optional<Action> escape(Situation s) {
        long revision = FastFailover.revision(s.cluster());
        ShortLease guard = guard(s);
        boolean bound = guard.bound() == revision;
        boolean inTrouble = guard.state() != ShortLease.State.FINE && (bound || guard.bound() == 0);
        boolean needless = bound && !FastFailover.isPrepared(s.cluster(), s.settings());
        // a new guard doesn't know what the one before it has promised
        boolean forgotten = guard.closed() >= revision;
        return holdsKeyOnOwnLease(s) && namesMyStandbys(s) && (inTrouble || needless || forgotten)
                ? Optional.of(
                        new Action.WriteSync(s.cluster().sync(), s.cluster().sync().modRevision()))
                : Optional.empty();
    }

    /**
     * A new guard closes all revisions so far, because the one before it may have closed them.
     * After a restore of etcd, the closed revisions would otherwise lie in the future.
     */
    public static Optional<Action> firstClosing(Situation s) {
        long closed = guard(s).closed();
        return closed == ShortLease.NEW || closed > s.cluster().revision()
                ? Optional.of(new Action.EndGrants(s.cluster().revision()))
                : Optional.empty();
    }

    /** For the member key. */
    public static Optional<GuardStatus> status(Situation s, Optional<MemberName> silentLeader) {
        List<MemberName> unanswered =
                s.cluster().members().values().stream()
                        .filter(member ->
                                member.guardKey()
                                        .filter(guard(s).missingKeys()::contains)
                                        .isPresent())
                        .map(Member::name)
                        .toList();
        return s.settings().fastFailover()
                ? Optional.of(new GuardStatus(guard(s).key(), unanswered, silentLeader))
                : Optional.empty();
    }

    private static ShortLease guard(Situation s) {
        return s.machines().shortLease();
    }
}
