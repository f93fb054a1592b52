package io.kumki.restapi;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * The commands that the API passes to the agent. Calls and completions may happen on any thread.
 */
public interface NodeControl {

    /** Reads the store now. Fails with {@code StoreUnavailableException}. */
    Future<ClusterView> readCluster();

    /**
     * Asks members for their state over REST, in parallel. The result says which can't lead, and
     * why.
     */
    Future<List<Candidacy>> askCandidates(Collection<MemberName> members);

    /** Asks the leader over REST for its lease; empty if it reports none. Never fails. */
    Future<Optional<Lease>> askLease(Member leader);

    /** Writes the failover key. */
    Future<WriteOutcome> requestFailover(FailoverRequest request, OptionalLong expectedRevision);

    /**
     * Compares the local data with the remote server of a changed {@code standby_cluster}, before
     * anything is written. Fails only if etcd is unavailable.
     */
    Future<RemoteCheck> check(StandbyCluster remote, ClusterView cluster);

    /** A reason not to follow a remote server. */
    sealed interface RemoteCheck {
        record Fine() implements RemoteCheck {}

        /** Data that only this cluster has would be lost, and the operator hasn't accepted that. */
        record AsksFirst(String why) implements RemoteCheck {}

        record Impossible(String why) implements RemoteCheck {}
    }

    /** Writes the dynamic configuration. */
    Future<WriteOutcome> writeConfig(Map<String, Object> values, OptionalLong expectedRevision);

    /** Starts a turn of the loop now. */
    void wake();

    /** Restarts the local server now, if the conditions hold; completes when it is over. */
    Future<RestartResult> restart(ScheduledRestart.Conditions conditions);

    /** Schedules a restart; false if one is scheduled already. */
    Future<Boolean> scheduleRestart(ScheduledRestart restart);

    /** False if none was scheduled. */
    Future<Boolean> deleteScheduledRestart();

    /**
     * Clones this member again. Completes when the request is accepted or refused, before the work
     * starts.
     */
    Future<ReinitializeResult> reinitialize(boolean force, boolean fromLeader);

    /** Reads the local configuration again before the next turn. */
    void reload();

    /**
     * Takes a Citus worker's event; only the coordinator's leader acts on it. For {@code
     * before_demote} it completes once the group's queries are held back, or after the event's
     * timeout. Never fails.
     */
    default Future<Void> citusEvent(CitusEvent event) {
        return Future.succeededFuture();
    }

    /** Empty on a node that has no support for backups. */
    default Optional<BackupControl> backups() {
        return Optional.empty();
    }

    /** Empty on a node that has no support for procedures. */
    default Optional<ProcedureControl> procedures() {
        return Optional.empty();
    }

    /** Empty on a node that can't list transactions. */
    default Optional<Transactions> transactions() {
        return Optional.empty();
    }

    /** The failsafe key as last read. */
    Optional<SortedMap<MemberName, String>> failsafeMembers();

    /** Handles the call of a leader that is alive but can't reach etcd. */
    Future<FailsafeAnswer> failsafe(FailsafeCall call);

    /**
     * @param refusal why this member can't take over, for people: {@code not reachable}, {@code
     *     nofailover tag}, …; empty if it can
     * @param onlyLags whether its lag is the only reason
     */
    record Candidacy(MemberName name, Optional<String> refusal, boolean onlyLags) {}

    /** How a restart ended. */
    sealed interface RestartResult {
        record Restarted() implements RestartResult {}

        record ConditionsNotMet() implements RestartResult {}

        /** {@code what} names the running operation, such as {@code reinitialize}. */
        record Busy(String what) implements RestartResult {}

        record StillStarting() implements RestartResult {}

        record Failed(String reason) implements RestartResult {}
    }

    /** Whether a request to reinitialize was accepted. */
    sealed interface ReinitializeResult {
        record Started() implements ReinitializeResult {}

        record NoLeader() implements ReinitializeResult {}

        record IsLeader() implements ReinitializeResult {}

        record Busy(String what) implements ReinitializeResult {}
    }

    /** Body of {@code POST /failsafe}. */
    record FailsafeCall(
            MemberName name,
            String connUrl,
            String apiUrl,
            Optional<SortedMap<String, Lsn>> slots) {}

    /** Answer to {@code POST /failsafe}. */
    sealed interface FailsafeAnswer {
        record ModeOff() implements FailsafeAnswer {}

        record RunningAsLeader() implements FailsafeAnswer {}

        /** Another member has led since the caller did. */
        record Replaced(String successor) implements FailsafeAnswer {}

        /**
         * @param promised how long this member will stay out of elections
         */
        record Accepted(Optional<Lsn> ownLsn, Duration promised) implements FailsafeAnswer {}
    }
}
