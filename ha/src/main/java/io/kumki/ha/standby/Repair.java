package io.kumki.ha.standby;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.StandbyClusterData;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.sync.SyncLeaveRules;
import java.time.Duration;
import java.util.Optional;

/**
 * The steps of {@link RejoinRules} that change a diverged data directory. It is rewound, or else
 * replaced with a base backup if a setting allows that.
 */
public final class Repair {

    private static final Duration SOON = Duration.ofMillis(200);

    private static final Duration FIRST_REWIND_PAUSE = Duration.ofSeconds(10);

    /** Each rewind stops a server that an operator may be reading from. */
    private static final Duration LONGEST_REWIND_PAUSE = Duration.ofMinutes(5);

    /** With less WAL since the local checkpoint, a rewind takes only seconds. */
    private static final long MUCH_WAL_BYTES = 128L << 20;

    private Repair() {}

    /** The time from a failed rewind to the next. It doubles with each failure. */
    public static Duration pauseAfter(int rewindFailures) {
        int doublings = Math.clamp(rewindFailures / RejoinRules.REWIND_TRIES - 1, 0, 10);
        return Durations.shorter(
                FIRST_REWIND_PAUSE.multipliedBy(1L << doublings), LONGEST_REWIND_PAUSE);
    }

    /**
     * Whether a failed rewind will be repeated, because no copy may replace it. It has changed
     * nothing, or else its marker would keep the data from these rules. The leader of a standby
     * cluster isn't stopped again.
     */
    static boolean repeatsRewind(Situation s) {
        return s.memory().rejoin().rewindAgainAtNanos().isPresent()
                && s.self().rejoin().canRewind()
                && !settingsAllowClone(s)
                && !s.followsRemote();
    }

    private static boolean settingsAllowClone(Situation s) {
        Self.RejoinPolicy policy = s.self().rejoin();
        return policy.cloneWhenDiverged() && !s.followsRemote()
                || policy.cloneAfterFailedRewind() && s.memory().rejoin().rewindFailures() > 0;
    }

    /** Rewind, else clone; empty if neither is possible and allowed. */
    static Optional<Decision> rewindOrClone(Situation s, Upstream leader, String why) {
        int failures = s.memory().rejoin().rewindFailures();
        Optional<Decision> kept = kept(s, why);
        if (kept.isPresent()) {
            return kept;
        }
        if (s.paused() && rewindIsNext(s)) {
            return Optional.of(
                    Decision.of(
                            "rejoin.not-in-pause",
                            why
                                    + "; in maintenance mode no data directory is rewound: \"kumkictl"
                                    + " resume\" lets that happen, "
                                    + s.self().command("reinit")
                                    + " makes a new base backup now",
                            s.memory()));
        }
        if (!s.reached(s.memory().rejoin().retryAtNanos())) {
            return Optional.of(
                    Decision.of("rejoin.waits-to-retry", why, s.memory()).after(s.untilRetry()));
        }
        if (rewindIsNext(s)) {
            Optional<Decision> copy = copiesIfQuicker(s, leader, why);
            if (copy.isPresent()) {
                return copy;
            }
            return waitsForCheckpoint(s)
                    .or(() ->
                            Optional.of(
                                    Decision.of(
                                            "rejoin.rewinds",
                                            RejoinStep.REWIND.because(why + tried(failures)),
                                            WalOrigin.copies(s, s.memory(), Optional.of(leader)),
                                            new Action.Start(new Operation.Rewind(leader)))));
        }
        return clone(
                s, why + (failures > 0 ? "; pg_rewind didn't help" : "; pg_rewind can't be used"));
    }

    /**
     * A rewind needs that checkpoint. A base backup would force one, although the leader may be
     * holding it back to protect its commits first.
     */
    private static Optional<Decision> waitsForCheckpoint(Situation s) {
        return s.cluster()
                .leaderMember()
                .filter(member -> member.status().checkpointAfterPromoteDue())
                .map(_ ->
                        Decision.of(
                                        "rejoin.waits-for-checkpoint",
                                        "the leader hasn't completed a checkpoint on its timeline yet",
                                        s.memory())
                                .after(SOON));
    }

    /**
     * A base backup in place of the first rewind, and of the crash recovery before it. It discards
     * the same commits as the rewind. Empty if the rewind is next, which is also so after a copy
     * that failed.
     */
    static Optional<Decision> copiesIfQuicker(Situation s, Upstream leader, String why) {
        Rejoin rejoin = s.memory().rejoin();
        Optional<Member> source =
                s.cluster().leaderMember().filter(member -> member.unfit().isEmpty());
        boolean possible =
                source.isPresent()
                        && rewindIsNext(s)
                        && rejoin.rewindFailures() == 0
                        && rejoin.cloneFailures() == 0
                        && !s.followsRemote()
                        && !s.paused()
                        && !SyncLeaveRules.named(s)
                        && Comparison.leaderTimeline(s) > 0
                        && kept(s, why).isEmpty();
        if (!possible) {
            return Optional.empty();
        }
        int timeline = Comparison.leaderTimeline(s);
        if (!rejoin.weighedWith()
                .equals(Optional.of(new Rejoin.VerdictLeader(leader.member(), timeline)))) {
            return Optional.of(
                            Decision.of(
                                    "rejoin.weighs-copy",
                                    why
                                            + "; checking whether a base backup is quicker than pg_rewind",
                                    s.memory(),
                                    new Action.Start(new Operation.WeighCopy(leader, timeline))))
                    .filter(_ -> walToReplay(s, source.get()) >= MUCH_WAL_BYTES);
        }
        return waitsForCheckpoint(s)
                .or(() ->
                        Optional.of(
                                Decision.of(
                                        "rejoin.copies-instead-of-rewind",
                                        RejoinStep.CLONE.because(
                                                why + "; a base backup is quicker than pg_rewind"),
                                        WalOrigin.copies(s, s.memory(), Optional.of(leader)),
                                        new Action.Start(
                                                new Operation.Clone(
                                                        Optional.of(leader),
                                                        CloneSources.follows(s),
                                                        true,
                                                        ClonePurpose.INSTEAD_OF_REWIND)))))
                .filter(_ -> rejoin.copyIsQuicker());
    }

    private static long walToReplay(Situation s, Member leader) {
        Lsn checkpoint = s.server().control().map(ControlData::checkpointLsn).orElse(Lsn.ZERO);
        return Math.max(
                s.server().health().redoBytes(),
                leader.wal().location().orElse(checkpoint).bytesBeyond(checkpoint));
    }

    /** Keeps local data that may be the last copy of something, instead of rejoining. */
    private static Optional<Decision> kept(Situation s, String why) {
        if (s.cluster().leadership() instanceof Leadership.Held held && held.isByFailsafeCall()) {
            return Optional.of(
                    Decision.of(
                            "rejoin.waits-for-leader",
                            why
                                    + "; "
                                    + held.holder()
                                    + " was only confirmed in failsafe mode, and etcd doesn't show that it leads",
                            s.memory()));
        }

        return s.followsRemote()
                ? StandbyClusterData.keptBecause(s)
                        .map(because -> StandbyClusterData.keeps(s, why + "; " + because))
                : keepsNewerWal(s, why).or(() -> keepsDataFromBeforeRecovery(s, why));
    }

    /**
     * The repository lacks the last commits, and a member that was taken for lost may have them.
     */
    private static Optional<Decision> keepsDataFromBeforeRecovery(Situation s, String why) {
        return Comparison.verdict(s).orElse(null) instanceof Divergence.Diverged found
                        && found.beforeRecovery()
                ? Optional.of(
                        Decision.of(
                                "rejoin.keeps-data-from-before-recovery",
                                why
                                        + "; the cluster was recovered from its backups, so this may be the last copy of commits that were never archived. If it isn't needed, run "
                                        + s.self().command("reinit"),
                                s.memory()))
                : Optional.empty();
    }

    /**
     * Where commits wait for standbys no election lets a leader win that is on an earlier timeline
     * than a member. So an operator chose it, or something went wrong, and this member may have the
     * last copy of acknowledged commits.
     */
    private static Optional<Decision> keepsNewerWal(Situation s, String why) {
        int own = Math.max(s.timeline(), Comparison.newestTimeline(s));
        int leaders = Comparison.leaderTimeline(s);
        boolean newer =
                s.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && !s.followsRemote()
                        && leaders > 0
                        && own > leaders
                        && !s.memory().history().timelines().begunByNoLeader(own);
        return newer
                ? Optional.of(
                        Decision.of(
                                "rejoin.keeps-newer-timeline",
                                why
                                        + "; this server is on timeline "
                                        + own
                                        + ", the leader only on "
                                        + leaders
                                        + ", so this may be the last copy of acknowledged commits, and"
                                        + " it is kept. If it isn't needed, run "
                                        + s.self().command("reinit"),
                                s.memory()))
                : Optional.empty();
    }

    /** pg_rewind compares numbers only: with the leader's number it would change nothing. */
    static boolean rewindIsNext(Situation s) {
        boolean sameNumber =
                Comparison.localTimeline(s)
                        == Comparison.leaderTimeline(s); // a remote's isn't known here
        return s.self().rejoin().canRewind()
                && (s.memory().rejoin().rewindFailures() < RejoinRules.REWIND_TRIES
                        || repeatsRewind(s) && s.reached(s.memory().rejoin().rewindAgainAtNanos()))
                && !sameNumber;
    }

    private static String tried(int failures) {
        if (failures >= RejoinRules.REWIND_TRIES) {
            return "; the last try failed";
        }
        return failures > 0
                ? "; nothing streamed after the last try, this is number "
                        + (failures + 1)
                        + " of "
                        + RejoinRules.REWIND_TRIES
                : "";
    }

    /** A new base backup in place of the data directory, where that is allowed. */
    public static Optional<Decision> clone(Situation s, String why) {
        Optional<Decision> kept = kept(s, why);
        if (kept.isPresent()) {
            return kept;
        }
        boolean mayClone = !s.paused() && !s.iHoldKey() && settingsAllowClone(s);
        if (mayClone && SyncLeaveRules.named(s)) {
            return Optional.of(
                    Decision.of(
                                    "rejoin.waits-to-leave-duty",
                                    why
                                            + "; until the leader has taken this member off the key \"sync\" a new base backup could be promoted",
                                    s.memory())
                            .after(SOON));
        }
        if (!mayClone) {
            return Optional.empty();
        }
        return CopyAnnouncement.first(s, CopyAnnouncement.AUTOMATIC)
                .filter(_ -> anotherStreams(s))
                .or(() -> Optional.of(clones(s, why)));
    }

    private static Decision clones(Situation s, String why) {
        Optional<Upstream> source = CloneSources.cloneSource(s);
        ClonePurpose purpose =
                CopyAnnouncement.isPublished(s) && anotherStreams(s)
                        ? ClonePurpose.REPLACE
                        : ClonePurpose.REPLACE_LAST_STANDBY;
        return Decision.of(
                "rejoin.clones",
                RejoinStep.CLONE.because(why),
                WalOrigin.copies(s, s.memory(), source),
                new Action.Start(
                        new Operation.Clone(source, CloneSources.follows(s), false, purpose)));
    }

    /** Whether another standby has an up-to-date copy. */
    public static boolean anotherStreams(Situation s) {
        return s.cluster().members().values().stream()
                .filter(member -> !member.name().equals(s.me()))
                .filter(member -> !s.cluster().leadership().heldBy(member.name()))
                .filter(member -> member.status().running())
                .anyMatch(Member::streams);
    }
}
