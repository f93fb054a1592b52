package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.StandbyClusterData;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The steps by which a member rejoins a leader: compare the WAL, then follow, rewind or clone. A
 * clone replaces the old data, so the configuration must allow it.
 */
public final class RejoinRules {

    /**
     * Rewinds without a stream afterwards; one that fails counts for all, but see {@link
     * Repair#repeatsRewind}.
     */
    public static final int REWIND_TRIES = 2;

    private static final Duration SOON = Duration.ofMillis(200);
    private static final Duration SLOWLY = Duration.ofSeconds(1);

    /** After this time without a stream, a standby compares its WAL even if the timelines match. */
    private static final Duration STALL_BEFORE_CHECK = Duration.ofSeconds(5);

    /** After this time without a stream, a standby with matching WAL is restarted once. */
    private static final Duration STALL_BEFORE_RESTART = Duration.ofSeconds(30);

    /**
     * How long replay may stand still if the leader is on a later timeline. A server that was
     * started on a fixed timeline can't follow it ({@link TimelineCheck#start}).
     */
    private static final Duration STALL_BEFORE_NEXT_TIMELINE = Duration.ofSeconds(10);

    /** Failed starts after a rewind or a clone before the WAL is compared again. */
    private static final int STARTS_AFTER_REPAIR = 3;

    /**
     * After this time, a standby whose next WAL is gone gets a new base backup, if allowed. The
     * comparison that shows this is at most {@code AfterOperation.LONGEST_PAUSE} old.
     */
    private static final Duration STALL_BEFORE_CLONE = Duration.ofSeconds(75);

    private RejoinRules() {}

    /** A stopped server, and another member leads. */
    public static Decision startsAgain(Situation s, ControlData control) {
        Rejoin rejoin = s.memory().rejoin();
        StandbyTarget target = Following.target(s);
        boolean repaired =
                (rejoin.rewound() || control.backupLabel())
                        && rejoin.failedStarts() < STARTS_AFTER_REPAIR;
        int newest = Comparison.newestTimeline(s);
        boolean trusted = rejoin.failedStarts() == 0 && !WalOrigin.doubtful(s, newest);
        boolean ordinary =
                control.standbySignal()
                        && !Comparison.diverged(s)
                        && (trusted || Comparison.fits(s) || Comparison.cantBeCompared(s));
        boolean fitsLeader =
                Comparison.fits(s)
                        || Comparison.cantBeCompared(s)
                        || !WalOrigin.doubtful(s, newest) && !WalOrigin.unknown(s, newest);
        StandbyTarget safeTarget = fitsLeader ? target : Following.noUpstream(s);
        if (repaired) { // maybe for a leader that isn't one any more
            return comparesRewound(s, control)
                    .filter(_ -> !fitsLeader)
                    .orElseGet(
                            () -> start(s, safeTarget, "its data directory was rewound or copied"));
        }
        if (ordinary
                && rejoin.failedStarts() > 0
                && !control.backupLabel()
                && !control.state().unclean()) {
            Optional<Decision> again = comparesAgain(s, "it can't be started");
            if (again.isPresent()) {
                return again.get();
            }
        }
        if (ordinary) {
            return startsWhatFits(s, safeTarget, "it was a standby" + Comparison.uncompared(s));
        }
        Optional<Upstream> leader = Following.reference(s);
        Optional<Decision> wait = waitsForLeader(s, leader);
        if (wait.isPresent() && !s.followsRemote()) {
            return wait.get();
        }
        if (control.state().unclean()) {
            return recoversCrash(s, control, safeTarget);
        }
        if (wait.isPresent()) {
            return start(s, target, "there is no server to compare with, only an archive");
        }
        return switch (Comparison.verdict(s).orElse(null)) {
            case null -> assess(s, leader.orElseThrow(), whyCompared(s, control));
            case Divergence.Unknown(String why, int times, _) ->
                    s.followsRemote()
                            ? start(s, target, "the remote can't be compared with yet: " + why)
                            : assess(
                                    s,
                                    leader.orElseThrow(),
                                    times + " checks failed, the last with: " + why);
            case Divergence.None(String why) -> startsWhatFits(s, target, why);
            case Divergence.Stranded(String why) -> startsWhatFits(s, target, why);
            case Divergence.Diverged(String why, boolean unnoticed, _) ->
                    endsRecovery(s, control, why)
                            .or(() -> Repair.rewindOrClone(s, leader.orElseThrow(), why))
                            .orElseGet(() -> withoutRepair(s, target, why, unnoticed));
        };
    }

    /**
     * A rewound server can't finish its start without a stream, which it gets only after a
     * comparison.
     */
    private static Optional<Decision> comparesRewound(Situation s, ControlData control) {
        if (control.state() != LocalServer.ClusterState.IN_ARCHIVE_RECOVERY
                || Comparison.verdict(s).isPresent()) {
            return Optional.empty();
        }
        Optional<Upstream> leader = Following.reference(s);
        return waitsForLeader(s, leader)
                .or(() ->
                        Optional.of(
                                assess(
                                        s,
                                        leader.orElseThrow(),
                                        "it was rewound to another leader")));
    }

    /** A match expires, because the former upstream may have sent more WAL after the comparison. */
    private static Optional<Decision> comparesAgain(Situation s, String why) {
        Optional<Upstream> leader = Following.reference(s);
        boolean expired =
                Comparison.fits(s)
                        && s.memory().rejoin().compareAtNanos().isPresent()
                        && Comparison.mayCompare(s);
        return expired && waitsForLeader(s, leader).isEmpty()
                ? Optional.of(assess(s, leader.orElseThrow(), why))
                : Optional.empty();
    }

    /** A standby cluster continues serving reads from the data that it has. */
    private static Decision withoutRepair(
            Situation s, StandbyTarget target, String why, boolean unnoticed) {
        if (s.followsRemote()) {
            return StandbyClusterData.keeps(
                    s,
                    why
                            + "; neither pg_rewind nor a clone is allowed or possible (see the log): the server"
                            + " serves the data that it has. \"kumkictl promote-cluster\" lets it take writes");
        }
        boolean repeats = Repair.repeatsRewind(s);
        return unnoticed || repeats && s.memory().rejoin().failedStarts() > 0
                ? needsOperator(s, why)
                : start(
                        s,
                        target,
                        (repeats
                                        ? "it accepts direct connections until pg_rewind is tried again"
                                        : "no repair is allowed")
                                + ", although "
                                + why);
    }

    /**
     * The archive may have a stray history file, from a lost member or an earlier cluster. It stops
     * a standby that follows the newest timeline, even with matching WAL. So every second start
     * ignores later timelines.
     */
    private static Decision startsWhatFits(Situation s, StandbyTarget target, String why) {
        int leaders = Comparison.leaderTimeline(s);
        if (s.memory().rejoin().failedStarts() % 2 == 0
                || Comparison.newestTimeline(s) != leaders) {
            return start(s, target, why);
        }
        return Decision.of(
                "rejoin.starts-on-leaders-timeline",
                RejoinStep.FOLLOW.because(
                        why
                                + ", but it can't be started: perhaps the archive has a history file of"
                                + " a timeline that no member is on, so this start ignores timelines after "
                                + leaders),
                s.memory(),
                new Action.Start(new Operation.StartStandby(target, OptionalInt.of(leaders))));
    }

    private static String whyCompared(Situation s, ControlData control) {
        if (!control.standbySignal()) {
            return "it was a primary";
        }
        return s.memory().rejoin().failedStarts() > 0 ? "it can't be started" : notTheLeaders(s);
    }

    private static String notTheLeaders(Situation s) {
        return "its WAL of timeline " + Comparison.localTimeline(s) + " may not be the leader's";
    }

    /**
     * A running standby that is about to follow another server, with WAL that may not be that
     * one's.
     */
    static Optional<Decision> comparesFirst(Situation s) {
        int own = Comparison.localTimeline(s);
        boolean asked = WalOrigin.doubtful(s, own) || WalOrigin.unknown(s, own);
        if (!asked || Comparison.fits(s) || Comparison.cantBeCompared(s)) {
            return Optional.empty();
        }
        Optional<Upstream> leader = Following.reference(s);
        String why = notTheLeaders(s);
        Optional<Decision> wait = waitsForLeader(s, leader);
        if (wait.isPresent()) {
            return wait;
        }
        if (Comparison.verdict(s).orElse(null) instanceof Divergence.Diverged(String found, _, _)) {
            return Optional.of(
                    Repair.rewindOrClone(s, leader.orElseThrow(), found)
                            .orElseGet(() -> needsOperator(s, found)));
        }
        return Optional.of(
                Comparison.mayCompare(s)
                        ? assess(s, leader.orElseThrow(), why)
                        : Decision.of(
                                        "rejoin.waits-to-compare",
                                        why
                                                + Comparison.verdict(s)
                                                        .map(Comparison::whyUnknown)
                                                        .orElse(""),
                                        s.memory())
                                .after(SOON));
    }

    public static Decision needsOperator(Situation s, String why) {
        return Decision.of(
                "rejoin.needs-hand",
                why
                        + (Repair.repeatsRewind(s)
                                ? "; pg_rewind failed, and is tried again within 5 min. Fix the cause that the log names, or "
                                : "; neither pg_rewind nor a clone is allowed or possible: ")
                        + s.self().command("reinit")
                        + " makes a new base backup",
                s.memory());
    }

    /**
     * WAL can be compared only after a clean shutdown. If crash recovery fails, only a copy helps.
     */
    private static Decision recoversCrash(Situation s, ControlData control, StandbyTarget target) {
        if (control.backupLabel()) {
            // recovery alone would begin at the wrong checkpoint
            return Repair.clone(s, "a copy that can't be started")
                    .orElseGet(() -> start(s, target, "it is a copy"));
        }
        Decision recover =
                singleUser(
                        s,
                        "the former primary wasn't shut down cleanly and its WAL must end cleanly"
                                + " before it is compared");
        return s.memory().rejoin().singleUserTried()
                ? Repair.clone(s, "its crash recovery failed").orElse(recover)
                : Following.reference(s)
                        .flatMap(leader ->
                                Repair.copiesIfQuicker(
                                        s, leader, "the former primary wasn't shut down cleanly"))
                        .orElse(recover);
    }

    /** Recovers a crashed standby, because pg_rewind requires a clean shutdown. */
    private static Optional<Decision> endsRecovery(Situation s, ControlData control, String why) {
        Rejoin rejoin = s.memory().rejoin();
        boolean due =
                (!s.followsRemote() || StandbyClusterData.keptBecause(s).isEmpty())
                        && control.state() == LocalServer.ClusterState.IN_ARCHIVE_RECOVERY
                        && !control.backupLabel()
                        && Repair.rewindIsNext(s)
                        && !rejoin.singleUserTried()
                        && s.reached(rejoin.retryAtNanos());
        return due
                ? Optional.of(singleUser(s, why + ", and pg_rewind requires WAL that ends cleanly"))
                : Optional.empty();
    }

    private static Decision singleUser(Situation s, String why) {
        return Decision.of(
                "rejoin.recovers-crash",
                "before step 1: crash recovery in single-user mode, at most "
                        + RejoinStep.text(RejoinStep.Limits.CRASH_RECOVERY)
                        + ", because "
                        + why,
                s.memory(),
                new Action.Start(new Operation.SingleUserRecovery()));
    }

    /** A running standby that streams nothing although its leader is known. */
    static Decision stalled(Situation s) {
        Rejoin rejoin = s.memory().rejoin();
        Optional<Upstream> leader = Following.reference(s);
        Duration stalled =
                rejoin.stalledSinceNanos().isPresent()
                        ? s.since(rejoin.stalledSinceNanos().getAsLong())
                        : Duration.ZERO;
        String found = "no WAL has been received for " + stalled.toSeconds() + " s";
        Optional<Decision> wait = waitsForLeader(s, leader);
        if (wait.isPresent()) {
            return wait.get();
        }
        Optional<Divergence> verdict = Comparison.verdict(s);
        // a leader that restarts publishes no timeline, and can't be compared with
        int leaders = Comparison.leaderTimeline(s);
        boolean timelineDiffers = leaders != 0 && s.timeline() != 0 && s.timeline() != leaders;
        boolean connects =
                stalled.compareTo(SLOWLY) < 0
                        && s.cluster()
                                .leaderMember()
                                .filter(member -> WalOrigin.isSharedWith(s, member))
                                .isPresent();
        boolean due = timelineDiffers && !connects || stalled.compareTo(STALL_BEFORE_CHECK) > 0;
        if (verdict.isEmpty() || verdict.get() instanceof Divergence.Unknown) {
            return due && Comparison.mayCompare(s)
                    ? assess(s, leader.orElseThrow(), found)
                    : Decision.of(
                                    "rejoin.waits-for-stream",
                                    found + verdict.map(Comparison::whyUnknown).orElse(""),
                                    s.memory())
                            .after(
                                    s.followsRemote()
                                            ? SLOWLY
                                            : nextLook(s, rejoin.stalledSinceNanos()));
        }
        if (verdict.get() instanceof Divergence.Diverged(String why, _, _)) {
            return Repair.rewindOrClone(s, leader.orElseThrow(), why)
                    .orElseGet(() -> needsOperator(s, why));
        }
        if (delayed(s)) {
            return Decision.of(
                            "rejoin.delayed",
                            found
                                    + " although its WAL matches: PostgreSQL reconnects when it has applied what it"
                                    + " has (recovery_min_apply_delay)",
                            s.memory())
                    .after(SLOWLY);
        }
        if (due && s.reached(rejoin.retryAtNanos()) && s.reached(rejoin.compareAtNanos())) {
            return assess(
                    s,
                    leader.orElseThrow(),
                    found + ": checking whether the next WAL still exists");
        }
        if (verdict.get() instanceof Divergence.Stranded(String why) && !s.followsRemote()) {
            return stranded(s, stalled, found + "; " + why);
        }
        Duration patience = timelineDiffers ? STALL_BEFORE_NEXT_TIMELINE : STALL_BEFORE_RESTART;
        if (!s.paused() && !rejoin.restartTried() && stalled.compareTo(patience) > 0) {
            return Decision.of(
                    "rejoin.restarts-stalled-standby",
                    RejoinStep.RESTART.because(found + " although its WAL matches"),
                    s.memory().withRejoin(rejoin.withRestartTried()),
                    new Action.Start(new Operation.Restart(s.settings().primaryStartTimeout())));
        }
        if (stalled.compareTo(patience) < 0 && !rejoin.restartTried()) {
            return Decision.of(
                            "rejoin.waits-for-stream",
                            found + "; PostgreSQL is connecting to its upstream",
                            s.memory())
                    .after(SLOWLY);
        }
        String fits = verdict.get() instanceof Divergence.None(String why) ? ": " + why : "";
        return Decision.of(
                        "rejoin.stalled",
                        found
                                + " although its WAL matches"
                                + fits
                                + "; a new base backup wouldn't help: see PostgreSQL's log on both sides",
                        s.memory())
                .after(SLOWLY);
    }

    /** Neither a restart nor a copy would bring its stream back; a copy would lose the delay. */
    private static boolean delayed(Situation s) {
        return s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && standby.delayed();
    }

    /** What the standby needs is gone permanently, so no restart helps. */
    private static Decision stranded(Situation s, Duration stalled, String why) {
        if (stalled.compareTo(STALL_BEFORE_CLONE) <= 0) {
            return Decision.of("rejoin.stranded", why, s.memory()).after(SLOWLY);
        }
        return Repair.clone(s, why)
                .orElseGet(() ->
                        Decision.of(
                                "rejoin.needs-hand",
                                why
                                        + "; a new base backup isn't allowed"
                                        + " (postgresql.remove_data_directory_on_diverged_timelines,"
                                        + " maintenance mode): "
                                        + s.self().command("reinit")
                                        + " makes one",
                                s.memory()));
    }

    /**
     * The leader of a standby cluster gets nothing from the remote: perhaps the remote failed over,
     * and the local WAL went beyond. Empty: there is nothing to do but to wait.
     */
    public static Optional<Decision> behindRemote(Situation s, String found) {
        Optional<Upstream> remote = Following.reference(s);
        if (remote.isEmpty()) {
            return Optional.empty();
        }
        if (Comparison.verdict(s).orElse(null) instanceof Divergence.Diverged(String why, _, _)) {
            return Optional.of(leaderLeftRemote(s, remote.get(), why));
        }
        return s.reached(s.memory().rejoin().compareAtNanos())
                ? Optional.of(assess(s, remote.get(), found.substring(2)))
                : Optional.empty();
    }

    private static Decision leaderLeftRemote(Situation s, Upstream remote, String why) {
        return Repair.rewindOrClone(s, remote, why)
                .orElseGet(() ->
                        Decision.of(
                                "rejoin.needs-hand",
                                why
                                        + "; the leader of a standby cluster is rewound, never cloned: hand leadership"
                                        + " over, then run "
                                        + s.self().command("reinit"),
                                s.memory()));
    }

    /**
     * The leader of a standby cluster that is about to follow a remote for the first time: the
     * address may be wrong, and PostgreSQL compares no more than numbers. Empty: it may follow.
     */
    public static Optional<Decision> comparesWithRemoteFirst(Situation s) {
        Optional<Upstream> remote = Following.reference(s);
        if (remote.isEmpty() || s.paused()) {
            return Optional.empty();
        }
        return switch (Comparison.verdict(s).orElse(null)) {
            case null ->
                    Optional.of(
                            assess(
                                    s,
                                    remote.get(),
                                    "this cluster hasn't followed " + remote.get()));
            case Divergence.Diverged(String why, _, _) ->
                    Optional.of(leaderLeftRemote(s, remote.get(), why));
            case Divergence.Unknown _, Divergence.None _, Divergence.Stranded _ -> Optional.empty();
        };
    }

    /**
     * A standby has been starting for a long time. Replay may take hours, but with diverged WAL it
     * never ends.
     */
    public static Optional<Decision> stuckInStart(Situation s) {
        Rejoin rejoin = s.memory().rejoin();
        Optional<Upstream> leader = Following.reference(s);
        boolean due =
                rejoin.stalledSinceNanos().isPresent()
                        && s.since(rejoin.stalledSinceNanos().getAsLong())
                                        .compareTo(STALL_BEFORE_RESTART)
                                > 0
                        && Comparison.mayCompare(s)
                        && waitsForLeader(s, leader).isEmpty();
        if (!due) {
            return Optional.empty();
        }
        String found = "the standby doesn't come up";
        return switch (Comparison.verdict(s).orElse(null)) {
            case null -> Optional.of(assess(s, leader.orElseThrow(), found));
            case Divergence.Unknown _ -> Optional.of(assess(s, leader.orElseThrow(), found));
            case Divergence.None _, Divergence.Stranded _ ->
                    rejoin.restartTried() || s.followsRemote()
                            ? comparesAgain(s, found)
                            : Optional.of(followsInStart(s, found));
            case Divergence.Diverged(String why, _, _) ->
                    Repair.rewindOrClone(s, leader.orElseThrow(), why);
        };
    }

    /**
     * A standby that was started without an upstream may need the leader's WAL to finish starting.
     */
    private static Decision followsInStart(Situation s, String found) {
        StandbyTarget target = Following.target(s);
        return Decision.of(
                "rejoin.follows-in-start",
                found + " although its WAL matches: following " + target.described(),
                s.memory().withRejoin(s.memory().rejoin().withRestartTried()),
                new Action.Start(new Operation.Follow(target)));
    }

    /** The leader must be known, reachable and a primary before anything is compared with it. */
    static Optional<Decision> waitsForLeader(Situation s, Optional<Upstream> leader) {
        if (s.followsRemote()) {
            return leader.isPresent()
                    ? Optional.empty()
                    : Optional.of(
                            Decision.of(
                                    "rejoin.remote-is-an-archive",
                                    "standby_cluster names no host to compare with",
                                    s.memory()));
        }
        boolean primary =
                s.cluster()
                        .leaderMember()
                        .map(Member::status)
                        .filter(Member.Status::primary)
                        .isPresent();
        if (leader.isPresent() && primary) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "rejoin.waits-for-leader",
                                leader.isEmpty()
                                        ? "the leader publishes no address"
                                        : "the leader isn't a primary yet",
                                s.memory())
                        .after(nextLook(s, s.memory().election().leaderlessSinceNanos())));
    }

    /**
     * Most waits end within a second. A longer one checks less often, because each check reads
     * etcd.
     */
    private static Duration nextLook(Situation s, OptionalLong sinceNanos) {
        Duration waited = s.since(sinceNanos.orElse(s.nowNanos()));
        return Durations.shorter(SLOWLY, Durations.longer(SOON, waited.dividedBy(3)));
    }

    private static Decision assess(Situation s, Upstream leader, String why) {
        return Decision.of(
                "rejoin.compares-logs",
                "before step 1: compare the WAL, about 10 s, because " + why,
                s.memory(),
                new Action.Start(new Operation.Assess(leader, Comparison.leaderTimeline(s))));
    }

    private static Decision start(Situation s, StandbyTarget target, String why) {
        return Decision.of(
                "rejoin.starts-standby",
                RejoinStep.FOLLOW.because(
                        why
                                + s.server()
                                        .health()
                                        .standbyCrashes()
                                        .map(crashes -> "; " + crashes)
                                        .orElse("")),
                s.memory(),
                new Action.Start(
                        TimelineCheck.start(
                                s,
                                target,
                                s.memory().rejoin().failedStarts() == 0
                                        ? Comparison.leaderTimeline(s)
                                        : 0)));
    }
}
