package io.kumki.restapi;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.Volumes;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Everything that the API says about this node, at one moment. Immutable.
 *
 * @param scope cluster name
 * @param name member name
 * @param site its zone or data centre
 * @param server the local server
 * @param leadership this member's right to lead
 * @param cluster the last view of the store, if one is cached
 * @param settings dynamic settings in force
 * @param tags the published tags, which differ while the member waits to leave the synchronous set
 * @param configuredTags after filtering; what {@code tag_KEY} compares with
 * @param loop the loop's own state
 * @param scheduledRestart the restart that is scheduled, if any
 * @param failsafeActiveUntilNanos monotonic end of failsafe mode's effect; empty if it isn't active
 * @param watchdogFailed whether a required watchdog is unavailable
 * @param condition what needs an operator's attention
 */
@RecordBuilder
public record NodeSnapshot(
        String scope,
        String name,
        Optional<Site> site,
        ServerStatus server,
        Leadership leadership,
        Optional<CachedCluster> cluster,
        ClusterSettings settings,
        Tags tags,
        Tags configuredTags,
        LoopState loop,
        Optional<ScheduledRestart> scheduledRestart,
        OptionalLong failsafeActiveUntilNanos,
        boolean watchdogFailed,
        Condition condition)
        implements NodeSnapshotBuilder.With {

    /**
     * What needs an operator's attention.
     *
     * @param volumes the free space on the server's volumes
     * @param crashes the number of recent crashes of the primary
     * @param impaired why an otherwise equal member should be preferred as leader
     * @param unable why other members shouldn't wait for this one to lead, even if it has more WAL
     * @param trouble why this member gives up leadership or keeps its server down
     * @param primaries the members that are primaries at the same time; empty if there is at most
     *     one
     * @param foreignTimeline why this standby's timeline doesn't belong to the cluster; empty if it
     *     does
     * @param silentLeader the leader whose machine doesn't answer this standby
     * @param walWriter the leader that wrote this standby's WAL on its timeline; empty if unknown
     * @param stall present while this primary can't commit
     * @param delays what backlogs cost now
     */
    public record Condition(
            Volumes volumes,
            int crashes,
            Optional<String> impaired,
            Optional<String> unable,
            Optional<String> trouble,
            List<String> primaries,
            Optional<String> foreignTimeline,
            Optional<SilentLeader> silentLeader,
            Optional<String> walWriter,
            Optional<Stall> stall,
            Delays delays) {

        public Condition {
            primaries = List.copyOf(primaries);
        }
    }

    /**
     * @param lapsedRevision up to this revision, the standby's grants of the short lease have run
     *     out for good; 0 for none
     */
    public record SilentLeader(String name, long lapsedRevision) {}

    /**
     * A primary runs, but can't commit.
     *
     * @param cause one word in lower case, such as {@code disk_hangs}
     * @param time the duration at the last observation of the server
     */
    public record Stall(String cause, Duration time, String reason) {}

    /**
     * @param validUntilNanos the monotonic instant at which this node's leadership ends, whatever
     *     else the snapshot says; empty if it isn't the leader
     * @param handsOverUntilNanos replaces it while the leader stops its server as planned
     */
    public record Leadership(OptionalLong validUntilNanos, OptionalLong handsOverUntilNanos) {
        public static final Leadership NONE = new Leadership(OptionalLong.empty());

        public Leadership(OptionalLong validUntilNanos) {
            this(validUntilNanos, OptionalLong.empty());
        }

        public boolean handsOver(long nowNanos) {
            return handsOverUntilNanos.isPresent()
                    && nowNanos - handsOverUntilNanos.getAsLong() < 0;
        }

        public boolean held(long nowNanos) {
            return validUntilNanos.isPresent() && nowNanos - validUntilNanos.getAsLong() < 0;
        }
    }

    /** A view of the store and the monotonic instant up to which the API may rely on it. */
    public record CachedCluster(ClusterView view, long validUntilNanos) {}

    /**
     * @param nextRunNanos planned start of the next turn (monotonic)
     * @param livenessLimitNanos how late the next turn may be before {@code /liveness} says 503
     * @param dcsLastSeen wall-clock time of the last good read of the store, epoch if there was
     *     none
     */
    public record LoopState(long nextRunNanos, long livenessLimitNanos, Instant dcsLastSeen) {}

    /**
     * The local server.
     *
     * @param state one of Patroni's state texts, or {@code unknown}
     * @param role {@code primary}, {@code replica}, {@code standby_leader}, {@code promoted},
     *     {@code demoted}, {@code uninitialized}
     * @param rememberedRole the role the agent remembers, which the readiness and liveness rules
     *     use
     * @param answer empty if the server is down or doesn't answer. The status document then has its
     *     short form, which keeps this node out of elections
     * @param systemIdentifier decimal digits
     * @param pendingRestart empty if no restart is needed
     * @param copying the base backup that is running here
     * @param parameterProblems server parameters that aren't in force as configured, one sentence
     *     each
     * @param rejectedParameters those of the problems that say that a value was corrected or left
     *     out
     * @param slotsReady for each logical slot of a standby, whether it would survive a promotion
     *     now
     * @param standstill present if this standby makes no progress although its leader is ahead
     * @param rejoin the current step if this member is rejoining the cluster
     * @param noReaders why this standby gets no readers
     */
    @RecordBuilder
    public record ServerStatus(
            ServerState state,
            ServerRole role,
            ServerRole rememberedRole,
            Optional<Answer> answer,
            Optional<String> systemIdentifier,
            SortedMap<String, ParameterChange> pendingRestart,
            Optional<CloneProgress> copying,
            List<String> parameterProblems,
            List<String> rejectedParameters,
            SortedMap<String, Boolean> slotsReady,
            Optional<Standstill> standstill,
            Optional<Rejoin> rejoin,
            Optional<NoReaders> noReaders)
            implements NodeSnapshotServerStatusBuilder.With {

        public ServerStatus {
            parameterProblems = List.copyOf(parameterProblems);
            rejectedParameters = List.copyOf(rejectedParameters);
            slotsReady = Collections.unmodifiableSortedMap(new TreeMap<>(slotsReady));
        }
    }

    /**
     * A standby that neither receives nor replays anything although its leader is ahead.
     *
     * @param time the duration at the last observation of the server
     * @param reason a sentence with the positions
     */
    public record Standstill(Duration time, String reason) {

        /** Three times the default interval at which a leader publishes its position. */
        private static final Duration TOLERATED = Duration.ofSeconds(30);

        /** Whether it has lasted so long that clients shouldn't read from the standby. */
        public boolean unhealthy() {
            return time.compareTo(TOLERATED) >= 0;
        }
    }

    /**
     * A step in rejoining the cluster.
     *
     * @param rule name of the rule that decided on it
     * @param reason includes the step's number and time limit
     * @param since when the step was first decided
     */
    public record Rejoin(String rule, String reason, Instant since) {}

    /**
     * The progress of a base backup.
     *
     * @param method replica method, such as {@code basebackup}
     * @param source where it comes from; {@code none} for a method without a source
     * @param bytes the current size of the data directory and its tablespaces
     * @param totalBytes the size of the source; empty if unknown
     * @param seconds since the method began
     */
    public record CloneProgress(
            String method, String source, long bytes, OptionalLong totalBytes, long seconds) {

        private static final int TELL_SECONDS = 10;

        /** The percentage copied, at most 100; empty if the total is unknown. */
        public OptionalLong percent() {
            return totalBytes.isPresent() && totalBytes.getAsLong() > 0
                    ? OptionalLong.of((long) Math.min(100, bytes * 100.0 / totalBytes.getAsLong()))
                    : OptionalLong.empty();
        }

        /** Whether it has advanced by one percent or ten seconds. */
        public boolean worthTellingAfter(Optional<CloneProgress> before) {
            return before.isEmpty()
                    || !percent().equals(before.get().percent())
                    || seconds < before.get().seconds()
                    || seconds - before.get().seconds() >= TELL_SECONDS;
        }
    }

    /** Returns a copy with this progress. */
    public NodeSnapshot withClone(CloneProgress progress) {
        return withServer(server.withCopying(Optional.of(progress)));
    }

    /** Returns a copy with these parameter problems, of which some are rejections. */
    public NodeSnapshot withParameterProblems(List<String> problems, List<String> rejected) {
        return withServer(server.withParameterProblems(problems).withRejectedParameters(rejected));
    }

    /** Returns a copy with these logical slots. */
    public NodeSnapshot withSlotsReady(SortedMap<String, Boolean> ready) {
        return withServer(server.withSlotsReady(ready));
    }

    /** Returns a copy with this rejoin step. */
    public NodeSnapshot withRejoin(Optional<Rejoin> rejoin) {
        return withServer(server.withRejoin(rejoin));
    }

    /** Returns a copy without the server's answer. */
    public NodeSnapshot withoutAnswer() {
        return withServer(
                server.withState(
                                server.state().is(ServerState.RUNNING)
                                        ? ServerState.UNKNOWN
                                        : server.state())
                        .withRole(server.rememberedRole())
                        .withAnswer(Optional.empty()));
    }

    /**
     * What the server reported.
     *
     * @param serverVersion such as 150020
     * @param timeline 0 if unknown
     * @param leaderEndLsn standby: the leader's latest position that the WAL receiver reported
     * @param replicationState standby: {@code streaming} or {@code in archive recovery}
     * @param senders WAL senders, base backups included
     */
    public record Answer(
            OffsetDateTime postmasterStartTime,
            int serverVersion,
            Wal wal,
            int timeline,
            Optional<Lsn> leaderEndLsn,
            Optional<ReplicationState> replicationState,
            List<Sender> senders) {}

    /** The WAL positions of a primary or a standby. */
    public sealed interface Wal {
        record Primary(Lsn location) implements Wal {}

        /**
         * @param received written position of the WAL receiver if known, else received, else
         *     replayed
         * @param paused whether replay is paused
         * @param receivedSinceStart whether any WAL has arrived since the start. Until then a
         *     standby reports only the WAL that it has replayed. False during a promotion
         * @param confirmsCommits in quorum mode, whether the last leader may still get
         *     confirmations from it
         */
        record Standby(
                Optional<Lsn> received,
                Optional<Lsn> replayed,
                Optional<OffsetDateTime> replayedTimestamp,
                boolean paused,
                boolean receivedSinceStart,
                boolean confirmsCommits)
                implements Wal {}
    }

    /** One row of {@code pg_stat_replication}. */
    public record Sender(
            String usename,
            String applicationName,
            Optional<String> clientAddr,
            String state,
            String syncState,
            int syncPriority) {}
}
