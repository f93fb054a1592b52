package io.kumki.dcs;

import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * The port to the store that all members of one cluster share.
 *
 * <p>Every call ends within the current {@link Timing#retryTimeout()}. Without an answer, {@link
 * #read} and {@link #refreshLease} fail with {@link StoreUnavailableException}, and writes return
 * {@link WriteOutcome.Unknown}. A call that may have been applied is repeated only if its condition
 * makes that harmless. Calls may come from any thread. Futures complete on the caller's context, if
 * it has one.
 *
 * <p>Writes have the same conditions as in Patroni. "Absent" means that the key doesn't exist. A
 * revision must equal the key's modification revision.
 */
public interface ClusterStore {

    /**
     * Reads all keys of the cluster at one moment, linearizably. Fails with {@link
     * StoreUnavailableException}.
     */
    Future<ClusterView> read();

    /**
     * Refreshes the member's lease. Grants a new one if there is none, if {@code current} has
     * expired, or if {@link Timing#ttl()} has changed. Only this call refreshes a lease.
     */
    Future<LeaseRenewal> refreshLease(OptionalLong current);

    /**
     * Takes the leader key with the lease, if the key is absent. The keys {@code failsafe}, {@code
     * sync} and {@code status} must be unchanged since the view that led to this decision. They
     * show which members may be promoted, and a whole term of another leader may have passed
     * meanwhile.
     *
     * @param seenRevision {@link ClusterView#revision} of that view
     * @param claim written to the key {@code sync} in the same transaction
     */
    Future<WriteOutcome> acquireLeader(
            MemberName self, long leaseId, long seenRevision, Optional<SyncState> claim);

    /** Takes the leader key, and leaves the key {@code sync} as it is. */
    default Future<WriteOutcome> acquireLeader(MemberName self, long leaseId, long seenRevision) {
        return acquireLeader(self, leaseId, seenRevision, Optional.empty());
    }

    /**
     * Writes the leader key again, with this lease. The key must still have its create revision,
     * which proves that no other member has led since.
     */
    Future<WriteOutcome> reattachLeader(Leadership.Held held, long leaseId);

    /**
     * Puts the leader key without any condition: only for the member that has just bootstrapped the
     * cluster.
     */
    Future<WriteOutcome> takeLeaderAfterBootstrap(MemberName self, long leaseId);

    /**
     * Deletes the leader key, unless it was written since it was read. So a delayed request leaves
     * a later term alone, and also a key that the next agent has taken over.
     */
    Future<WriteOutcome> releaseLeader(Leadership.Held held);

    /**
     * Deletes another member's leader key, unless it or one of {@link #BAR_FREEING} was written
     * since that view. It also writes the key {@code sync} again, so that no vote from an earlier
     * election can win this one.
     */
    Future<WriteOutcome> freeLeader(Leadership.Held held, ClusterView seen);

    /** The keys whose change makes {@link #freeLeader} fail. */
    List<String> BAR_FREEING = List.of("sync", "config", "failover", "procedure", "restore");

    /**
     * A machine may have died, and one of the store's servers with it. For a few seconds, reads and
     * the watch leave a silent server sooner.
     */
    default void expectLostServer() {}

    /** Puts the member's key with the lease. Not repeated. */
    Future<WriteOutcome> putMember(Member member, long leaseId);

    /** Wins or loses the right to bootstrap: puts an empty {@code initialize} key if absent. */
    Future<WriteOutcome> beginBootstrap();

    /** Gives up the right to bootstrap: deletes the {@code initialize} key. */
    Future<WriteOutcome> cancelBootstrap();

    /** Records the system identifier; {@code onlyIfAbsent} as long as the key was never seen. */
    Future<WriteOutcome> putInitialize(String systemIdentifier, boolean onlyIfAbsent);

    /**
     * Writes the dynamic configuration; with a revision only if the key still has it. Unknown
     * entries are kept.
     */
    Future<WriteOutcome> putConfig(Map<String, Object> values, OptionalLong expectedRevision);

    /**
     * Writes a request ({@link FailoverRequest#NONE} clears it); with a revision only if the key
     * still has it.
     */
    Future<WriteOutcome> putFailover(FailoverRequest request, OptionalLong expectedRevision);

    /** Writes the sync state; compares with {@code expectedRevision} if that is present. */
    Future<WriteOutcome> putSync(SyncState state, OptionalLong expectedRevision);

    /** Deletes the sync state; compares with {@code expectedRevision} if that is present. */
    Future<WriteOutcome> deleteSync(OptionalLong expectedRevision);

    /**
     * Written only while {@code leader} holds the leader key, because elections compare members
     * with these positions.
     */
    Future<WriteOutcome> putStatus(MemberName leader, ClusterStatus status);

    /**
     * Written only while {@code leader} holds the leader key, because this history identifies a
     * former primary.
     */
    Future<WriteOutcome> putHistory(MemberName leader, TimelineHistory history);

    /**
     * Maps member names to REST addresses. Written only while {@code leader} holds the leader key,
     * because a deposed leader must not change which members may be promoted.
     */
    Future<WriteOutcome> putFailsafe(MemberName leader, SortedMap<MemberName, String> members);

    /** Deletes everything below the cluster's prefix. */
    Future<WriteOutcome> deleteCluster();

    /**
     * Watches the cluster's keys and calls the single {@code listener} on the caller's context for
     * each change. A lost watch is resumed and reports {@link Change#ANY}, so that the listener
     * reads again.
     */
    void watch(ChangeListener listener);

    /** Applies new timing to all later calls. */
    void configure(Timing timing);

    /** The endpoint in use and the last error, for logs. */
    String describe();

    Future<Void> close();

    /** Receives changes in order, on one context. */
    @FunctionalInterface
    interface ChangeListener {
        void changed(Change change);
    }

    /** Which key changed. */
    enum Change {
        LEADER,
        CONFIG,
        STATUS,
        FAILOVER,
        SYNC,
        INITIALIZE,
        /** A member joined or left. A routine update of its key is {@link #OTHER}. */
        MEMBER,
        OTHER,
        /** Something may have been missed: read again. */
        ANY
    }
}
