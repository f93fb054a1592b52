package io.kumki.agent.lease;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The member's lease, and the deadline until which it proves leadership.
 *
 * <p>The deadline counts from before the renewal was sent, less a margin for clocks that run at
 * different rates. Only a confirmed renewal moves it. It stays, even in the past, until the server
 * is known to be unable to write.
 */
public final class LeaseKeeper {

    /**
     * Part of the lease that is never used: clocks of two machines may differ in rate, by far less
     * than this.
     */
    private static final int MARGIN_PART = 50;

    /**
     * A few are enough, because the leader key leaves a lease of another length within one turn.
     */
    private static final int REMEMBERED = 8;

    private final ClusterStore store;
    private final MemberName self;
    private final List<Long> own = new ArrayList<>();
    private LeaseNotes notes = LeaseNotes.NONE;
    private OptionalLong leaseId = OptionalLong.empty();
    private OptionalLong sentNanos = OptionalLong.empty();
    private OptionalLong provenNanos = OptionalLong.empty();

    /** Read on other threads, too: see {@link #unproven}. */
    private volatile OptionalLong leaderUntilNanos = OptionalLong.empty();

    private OptionalLong keptUntilNanos = OptionalLong.empty();

    public LeaseKeeper(ClusterStore store, MemberName self) {
        this.store = store;
        this.self = self;
    }

    /** Continues with the leases of the previous agent. Call it before anything else. */
    public void continueFrom(LeaseNotes kept) {
        notes = kept;
        own.addAll(kept.read());
        leaseId = own.isEmpty() ? OptionalLong.empty() : OptionalLong.of(own.getFirst());
    }

    /**
     * Whether an agent of this machine has held that lease. Never true for 0: a key without a lease
     * was written by hand.
     */
    public boolean had(long lease) {
        return lease == 0 || own.contains(lease);
    }

    private void note(long lease) {
        if (!own.isEmpty() && own.getFirst() == lease) {
            return;
        }
        own.remove(Long.valueOf(lease));
        own.addFirst(lease);
        if (own.size() > REMEMBERED) {
            own.removeLast();
        }
        notes.write(List.copyOf(own));
    }

    /** How a renewal ended. */
    public enum Renewal {
        RENEWED,
        /** The store said that the key isn't ours. */
        LOST,
        /** No answer, so the old deadline stays. */
        UNKNOWN
    }

    public Situation.Lease facts() {
        return new Situation.Lease(
                leaseId,
                sentNanos,
                leaderUntilNanos,
                provenNanos,
                OptionalLong.empty(),
                keptUntilNanos);
    }

    /** Why leadership isn't proven at this instant; empty if it is. On any thread. */
    public Optional<String> unproven(long nowNanos) {
        OptionalLong until = leaderUntilNanos;
        if (until.isEmpty()) {
            return Optional.of("no lease proves that this member leads");
        }
        long left = until.getAsLong() - nowNanos;
        return left > 0
                ? Optional.empty()
                : Optional.of("the lease ended " + -left / 1_000_000 + " ms ago: another may lead");
    }

    public OptionalLong leaseId() {
        return leaseId;
    }

    /** A lease of another length is due at once: the keys that hang on the old one end with it. */
    public void ttlChanged() {
        provenNanos = OptionalLong.empty();
        sentNanos = OptionalLong.empty();
    }

    /** Refreshes the lease, or gets one. */
    public Future<LeaseRenewal> refresh() {
        return store.refreshLease(leaseId)
                .map(renewal -> {
                    note(renewal.leaseId());
                    leaseId = OptionalLong.of(renewal.leaseId());
                    sentNanos = OptionalLong.of(renewal.sentAtNanos());
                    return renewal;
                });
    }

    /**
     * Refreshes the lease. If the leader key is on another lease, as after a change of {@code ttl},
     * it is moved to this one.
     */
    public Future<Renewal> renew(Leadership.Held held) {
        return refresh()
                .compose(renewal -> {
                    if (extendsKey(renewal, held)) {
                        lead(renewal);
                        return Future.succeededFuture(Renewal.RENEWED);
                    }
                    return reattach(held, renewal);
                })
                .otherwise(Renewal.UNKNOWN);
    }

    /**
     * Renews the lease of a leader key that an earlier agent wrote, and writes the key again. If
     * that agent's release of the key is still on its way, it fails.
     */
    public Future<Renewal> takeOver(Leadership.Held held) {
        return refresh().compose(renewal -> reattach(held, renewal)).otherwise(Renewal.UNKNOWN);
    }

    private Future<Renewal> reattach(Leadership.Held held, LeaseRenewal renewal) {
        return store.reattachLeader(held, renewal.leaseId())
                .map(outcome -> reattached(held, renewal, outcome));
    }

    private static boolean extendsKey(LeaseRenewal renewal, Leadership.Held held) {
        return held.leaseId() == renewal.leaseId() && !renewal.granted();
    }

    private Renewal reattached(Leadership.Held held, LeaseRenewal renewal, WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Applied _ -> {
                lead(renewal);
                yield Renewal.RENEWED;
            }
            // while etcd refuses writes, as when it is full, no other member can take the key
            case WriteOutcome.Rejected refusal
                    when refusal.byEtcd() && extendsKey(renewal, held) -> {
                lead(renewal);
                yield Renewal.RENEWED;
            }
            case WriteOutcome.Rejected _ -> Renewal.LOST;
            case WriteOutcome.Unknown _ -> Renewal.UNKNOWN;
        };
    }

    /**
     * Takes the leader key, free in the view of this revision, on a lease refreshed just before.
     */
    public Future<WriteOutcome> acquire(long seenRevision, Optional<SyncState> claim) {
        return refresh()
                .compose(renewal ->
                        store.acquireLeader(self, renewal.leaseId(), seenRevision, claim)
                                .map(outcome -> acquired(renewal, outcome)))
                .otherwise(
                        failure -> new WriteOutcome.Unknown(String.valueOf(failure.getMessage())));
    }

    /** Takes the leader key of the cluster that this member has just created. */
    public Future<WriteOutcome> takeAfterBootstrap() {
        return refresh()
                .compose(renewal ->
                        store.takeLeaderAfterBootstrap(self, renewal.leaseId())
                                .map(outcome -> acquired(renewal, outcome)))
                .otherwise(
                        failure -> new WriteOutcome.Unknown(String.valueOf(failure.getMessage())));
    }

    private WriteOutcome acquired(LeaseRenewal renewal, WriteOutcome outcome) {
        if (outcome.applied()) {
            lead(renewal);
        }
        return outcome;
    }

    /**
     * In failsafe mode every member that could be promoted agreed, and won't be for {@code
     * promised} from {@code sentNanos} on. A deadline that has passed isn't brought back.
     *
     * @return whether the deadline moved
     */
    public boolean keep(long sentNanos, Duration promised, long nowNanos) {
        if (leaderUntilNanos.isEmpty() || leaderUntilNanos.getAsLong() - nowNanos <= 0) {
            return false;
        }
        long until = sentNanos + promised.minus(promised.dividedBy(MARGIN_PART)).toNanos();
        if (until - leaderUntilNanos.getAsLong() > 0) {
            leaderUntilNanos = OptionalLong.of(until);
        }
        keptUntilNanos = OptionalLong.of(until);
        return true;
    }

    /** Up to when failsafe mode keeps this leader; empty while the store does. */
    public OptionalLong keptUntilNanos() {
        return keptUntilNanos;
    }

    private void lead(LeaseRenewal renewal) {
        provenNanos = OptionalLong.of(renewal.sentAtNanos());
        keptUntilNanos = OptionalLong.empty();
        Duration margin = renewal.ttl().dividedBy(MARGIN_PART);
        leaderUntilNanos = OptionalLong.of(renewal.deadlineNanos() - margin.toNanos());
    }

    /**
     * The server doesn't write (any more), and the store doesn't name this member: the deadline has
     * no object.
     */
    public void leadEnded() {
        keptUntilNanos = OptionalLong.empty();
        leaderUntilNanos = OptionalLong.empty();
    }
}
