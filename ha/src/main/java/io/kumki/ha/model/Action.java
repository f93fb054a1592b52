package io.kumki.ha.model;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One effect of a decision. Each first checks whether its goal is reached, so that any may run
 * again.
 */
public sealed interface Action {

    /** Ask these members for their state; the decision is then taken again with their answers. */
    record AskMembers(List<Member> members) implements Action {
        public AskMembers {
            members = List.copyOf(members);
        }
    }

    record Start(Operation operation) implements Action {}

    /** Stops the server by force, replacing any running operation. */
    record Fence() implements Action {}

    record CancelOperation() implements Action {}

    /**
     * Takes the free leader key.
     *
     * @param claim written to the sync key in the same transaction
     */
    record AcquireLeadership(Optional<SyncState> claim) implements Action {
        public AcquireLeadership() {
            this(Optional.empty());
        }
    }

    /** Give the leader key away, with the last position if it is known. */
    record ReleaseLeadership(Optional<Lsn> finalLsn) implements Action {}

    /** Deletes the leader key of a member whose machine is silent. */
    record FreeLeaderKey(Leadership.Held held) implements Action {}

    /** Lets the lease guard refuse all beats for this revision and earlier ones. */
    record EndGrants(long revision) implements Action {}

    record BeginBootstrap() implements Action {}

    record CancelBootstrap() implements Action {}

    record TakeLeadAfterBootstrap() implements Action {}

    record RecordIdentifier(String systemIdentifier, boolean onlyIfAbsent) implements Action {}

    /** Writes the local copy of the dynamic configuration to etcd, which has none. */
    record WriteOwnConfig() implements Action {}

    /**
     * Replaces the dynamic configuration, if it still has that revision.
     *
     * @param change what differs and why, for the log
     */
    record ChangeConfig(Map<String, Object> values, long revision, String change)
            implements Action {

        /** Without the values, which may hold secrets. */
        @Override
        public String toString() {
            return "ChangeConfig[" + change + "]";
        }
    }

    /** Clear the failover request, if it still is the one of this revision. */
    record ClearRequest(OptionalLong revision) implements Action {}

    /** Writes a changed request, if the key still has its revision. */
    record ReplaceRequest(FailoverRequest request) implements Action {}

    /** Refuse the operator's command. */
    record RefuseCommand(CommandRefusal refusal) implements Action {}

    record RefreshLease() implements Action {}

    /**
     * Continues as leader without etcd, if each of these members confirms it.
     *
     * @param members their REST addresses
     * @param slots this leader's positions, for their own copies of the slots
     * @param limit a member that hasn't answered by then hasn't confirmed
     */
    record AskFailsafe(
            SortedMap<MemberName, String> members, SortedMap<String, Lsn> slots, Duration limit)
            implements Action {
        public AskFailsafe {
            members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
            slots = Collections.unmodifiableSortedMap(new TreeMap<>(slots));
        }
    }

    /** Name the members that a leader in failsafe mode must ask; others aren't promoted. */
    record PublishFailsafe(SortedMap<MemberName, String> members) implements Action {
        public PublishFailsafe {
            members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        }
    }

    record PublishMember(Member member) implements Action {}

    record PublishStatus(ClusterStatus status) implements Action {}

    /** Write the history of timelines that led to this one. */
    record PublishHistory(int timeline) implements Action {}

    /** Complete a checkpoint on the new timeline, so that others can rewind from here. */
    record CheckpointAfterPromote(int timeline) implements Action {}

    /**
     * Writes which members may take over, if the key still has that revision.
     *
     * @param revision 0: if there is none
     */
    record WriteSync(SyncState state, long revision) implements Action {}

    /** Deletes the sync key, if it still has that revision. */
    record DeleteSync(long revision) implements Action {}

    /**
     * Makes commits wait for these standbys. It counts only when the server reports the value.
     *
     * @param value as written into {@code synchronous_standby_names}; empty: what the user
     *     configured
     */
    record SetSyncNames(Optional<String> value) implements Action {}

    /** The next primary that starts admits only the cluster's own roles and standbys. */
    record HoldClientsOff() implements Action {}

    /** Let clients in again. */
    record AdmitClients() implements Action {}

    /** Records in the data directory that it ran as a primary on old data ({@code EarlierCopy}). */
    record MarkEarlierCopy() implements Action {}

    /** The next promotion goes ahead although the WAL is damaged. */
    record AcceptDamagedWal() implements Action {}

    /**
     * The first checkpoint after the next promotion removes old WAL files instead of recycling
     * them, because pg_rewind would copy them all. The next {@link SetSyncNames} puts that into
     * force.
     */
    record PauseWalRecycling() implements Action {}

    /** Resumes a standby's paused replay. */
    record ResumeReplay() implements Action {}

    /** Ends the sessions that the standby's replay waits for. */
    record UnblockReplay() implements Action {}

    /** Makes the standby connect to its upstream now, instead of after its usual pause. */
    record Reconnect() implements Action {}

    /** Lets a primary that has shut down exit before it has archived all its WAL. */
    record StopArchiver() implements Action {}

    record ReconcileSlots(List<SlotChange> changes) implements Action {
        public ReconcileSlots {
            changes = List.copyOf(changes);
        }
    }

    /** End this process; the server is left as it is. */
    record Exit(String reason, ExitKind kind) implements Action {}

    /** Whether an end of the process is what an operator asked for. */
    enum ExitKind {
        ASKED_FOR,
        FATAL
    }
}
