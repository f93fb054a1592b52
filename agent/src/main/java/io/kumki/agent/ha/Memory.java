package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What a member remembers from one turn to the next; everything else is looked at again. Instants
 * are monotonic nanoseconds.
 *
 * @param lastLocked the leader and the members in the last view with a leader
 * @param wasPrimary whether the server, when it last answered, was a primary
 * @param bootstrap the progress of this member's bootstrap
 * @param stepDown a planned hand-over by this leader
 * @param yieldUntilNanos until then this member doesn't run for leader: it has just given
 *     leadership away or couldn't take it
 * @param vacancy when the leader key became free, and the WAL position then
 * @param crashedSinceNanos when this leader's server failed or stopped answering
 * @param rejoin the progress of rejoining as a standby
 * @param slotsSeenNanos slot name to when its member was last seen, on the leader
 * @param checkpointedTimeline the timeline on which this primary has completed a checkpoint; 0 for
 *     none
 * @param request the stored request for another leader, and when it was first seen
 * @param avoided the upstream of a cascade that sent nothing
 * @param slotsCopied until then no logical slots are copied again
 * @param startLimit how long this holder's server may take to start after a restart that asked for
 *     it; empty: {@code primary_start_timeout}
 * @param sync the leader's progress with synchronous replication
 * @param electedOn the revision of the sync key by which this member won the last election; 0 if
 *     there was no key
 * @param standstill when this standby stopped advancing although its leader is ahead
 * @param begunNanos first turn of this agent: what it promised before isn't remembered
 * @param crashes how often the server ended unexpectedly while this member led
 * @param leavesSync the progress of leaving the synchronous standbys before a planned stop
 * @param lineage which member wrote the local WAL, as far as this agent saw
 * @param leadLapsed whether leadership was ever in doubt since this server was a primary that led:
 *     the lease ran out, etcd named another leader or none, or the agent is new
 * @param absence whether this leader couldn't reach etcd until after its lease ended
 * @param storeTrust whether etcd was rolled back
 * @param slotUse which slots had an owner, and which are unused
 * @param timelines which timelines belong to the cluster
 * @param remoteSeen how often this standby leader was seen streaming from the remote
 * @param promotions what came of the last tries
 * @param leaderlessSinceNanos when the time without a working leader began
 * @param voteRetryAtNanos the earliest time at which this standby tries again to stop confirming
 *     commits
 * @param announcedSinceNanos when this member began to announce a new base backup
 * @param archiveChecked whether this leader has kept its standby off later timelines in the archive
 */
public record Memory(
        Optional<LastLocked> lastLocked,
        boolean wasPrimary,
        BootstrapStage bootstrap,
        Optional<StepDown> stepDown,
        OptionalLong yieldUntilNanos,
        Optional<Vacancy> vacancy,
        OptionalLong crashedSinceNanos,
        Rejoin rejoin,
        SortedMap<String, Long> slotsSeenNanos,
        int checkpointedTimeline,
        Optional<RequestSeen> request,
        Optional<Avoided> avoided,
        OptionalLong slotsCopied,
        Optional<Duration> startLimit,
        Sync sync,
        OptionalLong electedOn,
        Optional<Standstill> standstill,
        OptionalLong begunNanos,
        Crashes crashes,
        Optional<SyncLeave> leavesSync,
        Optional<Lineage> lineage,
        Optional<FailedWork> failedWork,
        boolean leadLapsed,
        Absence absence,
        StoreTrust storeTrust,
        SlotUse slotUse,
        Timelines timelines,
        Optional<RemoteSeen> remoteSeen,
        PromotionTries promotions,
        OptionalLong leaderlessSinceNanos,
        OptionalLong voteRetryAtNanos,
        OptionalLong announcedSinceNanos,
        boolean archiveChecked) {

    public static final Memory FRESH =
            new Memory(
                    Optional.empty(),
                    false,
                    new BootstrapStage.None(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    Rejoin.FRESH,
                    new TreeMap<>(),
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    Optional.empty(),
                    Sync.NOTHING,
                    OptionalLong.empty(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    Crashes.NONE,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    true,
                    Absence.NONE,
                    StoreTrust.FRESH,
                    SlotUse.NOTHING,
                    Timelines.UNKNOWN,
                    Optional.empty(),
                    PromotionTries.NONE,
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    false);

    public Memory {
        slotsSeenNanos = Collections.unmodifiableSortedMap(new TreeMap<>(slotsSeenNanos));
    }

    /** The last view with a leader. */
    public record LastLocked(MemberName leader, SortedMap<MemberName, Member> members) {
        public LastLocked {
            members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        }
    }

    /**
     * @param modRevision the request's revision: another one is another request
     */
    public record RequestSeen(long modRevision, long sinceNanos) {}

    /**
     * @param proof what is shown of the demand in force
     * @param namesAreTheUsers {@code synchronous_standby_names} was given back to the user
     * @param silence the standbys that confirm nothing
     * @param unanswered the revision of the sync key on which a write may still succeed
     */
    public record Sync(
            Optional<SyncProof> proof,
            boolean namesAreTheUsers,
            SyncSilence silence,
            OptionalLong unanswered) {
        static final Sync NOTHING =
                new Sync(Optional.empty(), false, SyncSilence.NOTHING, OptionalLong.empty());
    }

    /** Until then this standby streams from the leader instead of its {@code replicatefrom}. */
    public record Avoided(MemberName member, long untilNanos) {}

    /** The last operation on the server, if it failed. */
    public enum FailedWork {
        RESTART,
        STOP
    }

    /** The progress of this member's bootstrap. */
    public sealed interface BootstrapStage {
        record None() implements BootstrapStage {}

        /** The right to bootstrap is won; the work isn't begun or is running. */
        record Won() implements BootstrapStage {}

        /** The server runs as a primary; users are due. */
        record Created() implements BootstrapStage {}

        /** All is done but taking leadership. */
        record Ready() implements BootstrapStage {}

        record Failed(String reason) implements BootstrapStage {}

        /** The remains are set aside; the right to bootstrap is to be given back. */
        record Discarded(String reason) implements BootstrapStage {}
    }

    /**
     * A planned hand-over.
     *
     * @param requestRevision revision of the request that it serves
     * @param candidate the member to take over; empty for any
     * @param startedNanos when it began
     * @param shutdown the end of the WAL, once no commit can follow
     * @param failure why the server could not be stopped
     */
    public record StepDown(
            long requestRevision,
            Optional<MemberName> candidate,
            long startedNanos,
            Optional<Shutdown> shutdown,
            Optional<String> failure) {

        /** The end of the WAL, and when it was known. */
        public record Shutdown(CleanShutdown end, long knownNanos) {}

        /** A hand-over without a request, to any member that can take over. */
        static StepDown unasked(long nowNanos) {
            return new StepDown(0, Optional.empty(), nowNanos, Optional.empty(), Optional.empty());
        }
    }

    /**
     * @param receivedAtStart the local position when the vacancy was first seen: growth since then
     *     shows a living primary
     * @param leaderLsn the position in the key {@code status} then. A change shows that a leader
     *     came and went between two turns
     */
    public record Vacancy(long sinceNanos, Lsn receivedAtStart, Optional<Lsn> leaderLsn) {}

    Memory withLastLocked(LastLocked value) {
        return edited(d -> d.lastLocked = Optional.of(value));
    }

    Memory withWasPrimary(boolean value) {
        return value == wasPrimary ? this : edited(d -> d.wasPrimary = value);
    }

    Memory withBootstrap(BootstrapStage value) {
        return edited(d -> d.bootstrap = value);
    }

    Memory withStepDown(Optional<StepDown> value) {
        return value.equals(stepDown) ? this : edited(d -> d.stepDown = value);
    }

    /** This member promised to leave leadership to another until then. */
    public Memory leavingLeadUntil(long nanos) {
        boolean longer = yieldUntilNanos.isPresent() && yieldUntilNanos.getAsLong() - nanos > 0;
        return longer ? this : withYieldUntil(OptionalLong.of(nanos));
    }

    Memory withYieldUntil(OptionalLong value) {
        return value.equals(yieldUntilNanos) ? this : edited(d -> d.yieldUntilNanos = value);
    }

    Memory withVacancy(Optional<Vacancy> value) {
        return value.equals(vacancy) ? this : edited(d -> d.vacancy = value);
    }

    Memory withCrashedSince(OptionalLong value) {
        if (value.equals(crashedSinceNanos) && startLimit.isEmpty()) {
            return this;
        }
        return edited(d -> {
            d.crashedSinceNanos = value;
            d.startLimit = value.isEmpty() ? Optional.empty() : d.startLimit;
        });
    }

    Memory withStartLimit(Duration value) {
        return edited(d -> d.startLimit = Optional.of(value));
    }

    Memory withRejoin(Rejoin value) {
        return value.equals(rejoin) ? this : edited(d -> d.rejoin = value);
    }

    Memory withSlotsSeen(SortedMap<String, Long> value) {
        return value.equals(slotsSeenNanos) ? this : edited(d -> d.slotsSeenNanos = value);
    }

    Memory withAvoided(Avoided value) {
        return edited(d -> d.avoided = Optional.of(value));
    }

    Memory withSlotsCopied(OptionalLong value) {
        return edited(d -> d.slotsCopied = value);
    }

    Memory withSync(Sync value) {
        return edited(d -> d.sync = value);
    }

    /** Setting {@code synchronous_standby_names} failed: nothing is known of it. */
    public Memory withSyncNamesUnknown() {
        return withSync(new Sync(Optional.empty(), false, sync.silence(), sync.unanswered()));
    }

    /** A write of the sync key at this revision had no answer: it may be on its way. */
    public Memory withSyncUnanswered(long revision) {
        return withSync(
                new Sync(
                        sync.proof(),
                        sync.namesAreTheUsers(),
                        sync.silence(),
                        OptionalLong.of(revision)));
    }

    Memory withElectedOn(OptionalLong value) {
        return edited(d -> d.electedOn = value);
    }

    Memory withStandstill(Optional<Standstill> value) {
        return value.equals(standstill) ? this : edited(d -> d.standstill = value);
    }

    Memory withBegun(OptionalLong value) {
        return edited(d -> d.begunNanos = value);
    }

    /** Also what an agent before this one has counted. */
    public Memory withCrashes(Crashes value) {
        return value.equals(crashes) ? this : edited(d -> d.crashes = value);
    }

    Memory withLeavesSync(Optional<SyncLeave> value) {
        return value.equals(leavesSync) ? this : edited(d -> d.leavesSync = value);
    }

    Memory withLineage(Optional<Lineage> value) {
        return value.equals(lineage) ? this : edited(d -> d.lineage = value);
    }

    Memory withFailedWork(Optional<FailedWork> value) {
        return value.equals(failedWork) ? this : edited(d -> d.failedWork = value);
    }

    Memory withAbsence(Absence value) {
        return value.equals(absence) ? this : edited(d -> d.absence = value);
    }

    Memory withLeadLapsed(boolean value) {
        return value == leadLapsed ? this : edited(d -> d.leadLapsed = value);
    }

    Memory withStoreTrust(StoreTrust value) {
        return edited(d -> d.storeTrust = value);
    }

    Memory withSlotUse(SlotUse value) {
        return value.equals(slotUse) ? this : edited(d -> d.slotUse = value);
    }

    Memory withTimelines(Timelines value) {
        return value.equals(timelines) ? this : edited(d -> d.timelines = value);
    }

    Memory withRemoteSeen(Optional<RemoteSeen> value) {
        return value.equals(remoteSeen) ? this : edited(d -> d.remoteSeen = value);
    }

    Memory withPromotions(PromotionTries value) {
        return value.equals(promotions) ? this : edited(d -> d.promotions = value);
    }

    Memory withLeaderlessSince(OptionalLong value) {
        return value.equals(leaderlessSinceNanos)
                ? this
                : edited(d -> d.leaderlessSinceNanos = value);
    }

    Memory withVoteRetryAt(OptionalLong value) {
        return edited(d -> d.voteRetryAtNanos = value);
    }

    Memory withAnnouncedSince(OptionalLong value) {
        return value.equals(announcedSinceNanos)
                ? this
                : edited(d -> d.announcedSinceNanos = value);
    }

    Memory withArchiveChecked(boolean value) {
        return value == archiveChecked ? this : edited(d -> d.archiveChecked = value);
    }

    Memory withRequest(Optional<RequestSeen> value) {
        return value.equals(request) ? this : edited(d -> d.request = value);
    }

    /** The checkpoint after a promotion is complete on this timeline. */
    public Memory withCheckpointedTimeline(int value) {
        return edited(d -> d.checkpointedTimeline = value);
    }

    /** A copy to change. */
    private static final class Draft {
        Optional<LastLocked> lastLocked;
        boolean wasPrimary;
        BootstrapStage bootstrap;
        Optional<StepDown> stepDown;
        OptionalLong yieldUntilNanos;
        Optional<Vacancy> vacancy;
        OptionalLong crashedSinceNanos;
        Rejoin rejoin;
        SortedMap<String, Long> slotsSeenNanos;
        int checkpointedTimeline;
        Optional<RequestSeen> request;
        Optional<Avoided> avoided;
        OptionalLong slotsCopied;
        Optional<Duration> startLimit;
        Sync sync;
        OptionalLong electedOn;
        Optional<Standstill> standstill;
        OptionalLong begunNanos;
        Crashes crashes;
        Optional<SyncLeave> leavesSync;
        Optional<Lineage> lineage;
        Optional<FailedWork> failedWork;
        boolean leadLapsed;
        Absence absence;
        StoreTrust storeTrust;
        SlotUse slotUse;
        Timelines timelines;
        Optional<RemoteSeen> remoteSeen;
        PromotionTries promotions;
        OptionalLong leaderlessSinceNanos;
        OptionalLong voteRetryAtNanos;
        OptionalLong announcedSinceNanos;
        boolean archiveChecked;

        Draft(Memory from) {
            lastLocked = from.lastLocked;
            wasPrimary = from.wasPrimary;
            bootstrap = from.bootstrap;
            stepDown = from.stepDown;
            yieldUntilNanos = from.yieldUntilNanos;
            vacancy = from.vacancy;
            crashedSinceNanos = from.crashedSinceNanos;
            rejoin = from.rejoin;
            slotsSeenNanos = from.slotsSeenNanos;
            checkpointedTimeline = from.checkpointedTimeline;
            request = from.request;
            avoided = from.avoided;
            slotsCopied = from.slotsCopied;
            startLimit = from.startLimit;
            sync = from.sync;
            electedOn = from.electedOn;
            standstill = from.standstill;
            begunNanos = from.begunNanos;
            crashes = from.crashes;
            leavesSync = from.leavesSync;
            lineage = from.lineage;
            failedWork = from.failedWork;
            leadLapsed = from.leadLapsed;
            absence = from.absence;
            storeTrust = from.storeTrust;
            slotUse = from.slotUse;
            timelines = from.timelines;
            remoteSeen = from.remoteSeen;
            promotions = from.promotions;
            leaderlessSinceNanos = from.leaderlessSinceNanos;
            voteRetryAtNanos = from.voteRetryAtNanos;
            announcedSinceNanos = from.announcedSinceNanos;
            archiveChecked = from.archiveChecked;
        }
    }

    private Memory edited(Consumer<Draft> change) {
        Draft d = new Draft(this);
        change.accept(d);
        return new Memory(
                d.lastLocked,
                d.wasPrimary,
                d.bootstrap,
                d.stepDown,
                d.yieldUntilNanos,
                d.vacancy,
                d.crashedSinceNanos,
                d.rejoin,
                d.slotsSeenNanos,
                d.checkpointedTimeline,
                d.request,
                d.avoided,
                d.slotsCopied,
                d.startLimit,
                d.sync,
                d.electedOn,
                d.standstill,
                d.begunNanos,
                d.crashes,
                d.leavesSync,
                d.lineage,
                d.failedWork,
                d.leadLapsed,
                d.absence,
                d.storeTrust,
                d.slotUse,
                d.timelines,
                d.remoteSeen,
                d.promotions,
                d.leaderlessSinceNanos,
                d.voteRetryAtNanos,
                d.announcedSinceNanos,
                d.archiveChecked);
    }
}
