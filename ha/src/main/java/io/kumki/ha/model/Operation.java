package io.kumki.ha.model;

import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/** Work on the local server that outlasts a turn. At most one runs at a time. */
public sealed interface Operation {

    /** What it is called in {@code WHAT already in progress}, logs and metrics. */
    default String title() {
        return switch (this) {
            case Bootstrap _ -> "bootstrap";
            case FinishBootstrap _ -> "post_bootstrap";
            case DiscardBootstrap _ -> "discard failed bootstrap";
            case Clone clone ->
                    clone.asked()
                            ? "reinitialize"
                            : clone.source().isPresent()
                                    ? "bootstrap from leader"
                                    : "bootstrap without leader";
            case CloneRemote _ -> "bootstrap standby leader";
            case StartPrimary start ->
                    start.afterCrash() ? "start after crash" : "start as primary";
            case RecoverBackup _ -> "recover restored backup";
            case StartStandby _ -> "start as standby";
            case Restart _ -> "restart";
            case KeepTimeline _ -> "timeline check";
            case Promote _ -> "promote";
            case StepDown _ -> "demote";
            case DemoteCluster _ -> "demote cluster";
            case StopInTime _ -> "demote (store silent)";
            case FenceStop _ -> "demote immediate";
            case Follow _ -> "follow";
            case CopySlots _ -> "copy logical slots";
            case Assess _ -> "divergence check";
            case WeighCopy _ -> "estimate of the rejoin";
            case Rewind _ -> "pg_rewind";
            case SingleUserRecovery _ -> "single-user crash recovery";
        };
    }

    /** Whether the server may take writes while this runs, and after it, however it ends. */
    default boolean makesPrimary() {
        return this instanceof Promote
                || this instanceof StartPrimary
                || this instanceof RecoverBackup;
    }

    /** Whether it takes a primary out of its role. */
    default boolean demotes() {
        return this instanceof StepDown
                || this instanceof StopInTime
                || this instanceof FenceStop
                || this instanceof DemoteCluster;
    }

    /** Whether it rewinds or replaces intact data without an operator's request. */
    default boolean discardsDataUnasked() {
        return this instanceof Rewind
                || this instanceof Clone clone && clone.purpose().replaces() && !clone.asked();
    }

    /** Whether it replaces the data directory, or may leave it incomplete. */
    default boolean replacesData() {
        return this instanceof Bootstrap
                || this instanceof DiscardBootstrap
                || this instanceof Clone
                || this instanceof CloneRemote
                || this instanceof Rewind;
    }

    /** Create a new cluster here. */
    record Bootstrap() implements Operation {}

    /** Users and scripts after the first start. */
    record FinishBootstrap() implements Operation {}

    /** Stop and set aside what a failed bootstrap left. */
    record DiscardBootstrap() implements Operation {}

    /**
     * Copy the data directory again.
     *
     * @param source empty: a method that needs no source
     * @param follows the future upstream of the copy; empty if there is none or it is unknown
     */
    record Clone(
            Optional<Upstream> source,
            Optional<Upstream> follows,
            boolean basebackupOnly,
            ClonePurpose purpose)
            implements Operation {

        public boolean asked() {
            return purpose.requested();
        }
    }

    /** Create a standby cluster here: copy the remote, and start as a standby that follows it. */
    record CloneRemote(StandbyTarget target) implements Operation {}

    /**
     * Start as the primary it was, on the same timeline.
     *
     * @param elected whether the member took a free leader key, so that the hooks of a promotion
     *     run
     */
    record StartPrimary(Duration limit, boolean afterCrash, boolean elected) implements Operation {
        public StartPrimary(Duration limit) {
            this(limit, true, false);
        }
    }

    /** A backup that was restored by hand recovers as it is meant to, and becomes the primary. */
    record RecoverBackup() implements Operation {}

    /**
     * @param lastTimeline recovery ignores later timelines, so that a stray history file in the
     *     archive can't stop it; empty for the newest
     */
    record StartStandby(StandbyTarget target, OptionalInt lastTimeline) implements Operation {}

    record Restart(Duration limit) implements Operation {}

    /** Restarts the standby on this timeline if the archive has a later one. */
    record KeepTimeline(int timeline, ArchivePatience patience) implements Operation {}

    record Promote() implements Operation {}

    /**
     * A clean stop for a planned hand-over; standbys get everything.
     *
     * @param limit after it the server is stopped by force; empty for as long as it makes progress
     */
    record StepDown(Optional<Duration> limit) implements Operation {}

    /**
     * A clean stop of the primary of a cluster that becomes a standby cluster; the end of its WAL
     * is archived, where it archives.
     */
    record DemoteCluster() implements Operation {}

    /**
     * A clean stop with a deadline.
     *
     * @param limit after it the server is stopped by force
     */
    record StopInTime(Duration limit) implements Operation {}

    /** A hard stop, now. */
    record FenceStop() implements Operation {}

    record Follow(StandbyTarget target) implements Operation {}

    /** Restart the standby with logical slots copied from the primary. */
    record CopySlots(
            Upstream primary, SortedMap<String, PermanentSlot.Logical> slots, StandbyTarget target)
            implements Operation {
        public CopySlots {
            slots = Collections.unmodifiableSortedMap(new TreeMap<>(slots));
        }
    }

    record Assess(Upstream leader, int leaderTimeline) implements Operation {}

    /** Finds out whether a base backup is safe here, and quicker than a rewind. Changes nothing. */
    record WeighCopy(Upstream leader, int leaderTimeline) implements Operation {}

    record Rewind(Upstream leader) implements Operation {}

    record SingleUserRecovery() implements Operation {}
}
