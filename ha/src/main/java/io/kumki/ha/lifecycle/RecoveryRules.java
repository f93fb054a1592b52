package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.election.LongVacancy;
import io.kumki.ha.election.ResumeRules;
import io.kumki.ha.fencing.IdentityRules;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.leader.CrashRules;
import io.kumki.ha.leader.FailedLeaderRules;
import io.kumki.ha.leader.PromotionRules;
import io.kumki.ha.leader.SlowRecovery;
import io.kumki.ha.leader.StandbyLeaderRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.RejoinRules;
import io.kumki.ha.sync.FailedPromotions;
import io.kumki.ha.sync.StrictGate;
import io.kumki.ha.sync.SyncTakeover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** There is a data directory, and no server runs on it. */
public final class RecoveryRules {

    private RecoveryRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.server().postmaster() != LocalServer.Postmaster.STOPPED
                || s.server().control().isEmpty()) {
            return Optional.empty();
        }
        ControlData control = s.server().control().get();
        if (s.paused() && !(s.otherLeads() && stoppedByUs(s))) {
            return Optional.of(inMaintenance(s));
        }
        if (s.iHoldKey()) {
            return Optional.of(holder(s, control));
        }
        if (!s.reached(s.memory().rejoin().retryAtNanos())) {
            return Optional.of(
                    Decision.of(
                                    "recovery.waits-to-retry",
                                    "the last try failed; the next follows soon",
                                    s.memory())
                            .after(s.untilRetry()));
        }
        return Optional.of(
                s.otherLeads() ? RejoinRules.startsAgain(s, control) : alone(s, control));
    }

    /** For a switchover or a rewind, whose last step is a start. */
    private static boolean stoppedByUs(Situation s) {
        return s.memory().rejoin().rewound() || s.memory().election().yieldUntilNanos().isPresent();
    }

    private static Decision inMaintenance(Situation s) {
        return s.iHoldKey()
                ? PromotionRules.givesBothKeysBack(
                        s,
                        lastRecordForSwitchover(s),
                        "pause.stopped-leader-gives-up",
                        "maintenance mode, and the server was stopped")
                : Decision.of(
                        "pause.leaves-server-stopped",
                        "maintenance mode: a stopped server stays stopped",
                        s.memory());
    }

    /** The candidate of a pending switchover takes over once it has this WAL record. */
    private static Optional<Lsn> lastRecordForSwitchover(Situation s) {
        return s.server()
                .control()
                .filter(_ -> Requests.askedToStepDown(s).isPresent())
                .filter(control -> control.state() == LocalServer.ClusterState.SHUT_DOWN)
                .map(LocalServer.ControlData::checkpointLsn);
    }

    /**
     * The key was never lost, so no other member was promoted: the crashed primary may continue
     * where it was.
     */
    private static Decision holder(Situation s, ControlData control) {
        if (s.followsRemote()) {
            return StandbyLeaderRules.recovers(s, control);
        }
        if (s.self().unguarded().isPresent()) {
            return PromotionRules.givesBothKeysBack(
                            s,
                            Optional.empty(),
                            "recovery.unguarded-gives-up-lead",
                            s.self().unguarded().get())
                    .atOnce();
        }
        Optional<String> ended = TimelineCheck.ended(s);
        if (ended.isPresent()) {
            return PromotionRules.givesBothKeysBack(
                            s,
                            Optional.empty(),
                            "leader.foreign-timeline-gives-up-lead",
                            ended.get())
                    .atOnce();
        }
        if (EtcdRollback.leaderKeyIsOld(s)) {
            return Decision.of(
                            "recovery.set-back-gives-up-lead",
                            "etcd was rolled back, so others may have led since its leader key was written",
                            s.memory(),
                            new Action.ReleaseLeadership(Optional.empty()))
                    .atOnce();
        }
        if (control.restored() && s.cluster().initialize().isEmpty()) {
            return retried(
                    s,
                    "recovery.recovers-backup",
                    "this member leads, and its data directory is a restored backup",
                    new Operation.RecoverBackup());
        }
        if (!control.standbySignal() && !SyncTakeover.mayClaim(s)) {
            return Decision.of(
                            "recovery.not-synchronous-gives-up-lead",
                            SyncTakeover.whyItMayLack(s),
                            s.memory(),
                            new Action.ReleaseLeadership(Optional.empty()))
                    .atOnce();
        }
        if (control.standbySignal() && !s.yieldIsOver()) {
            return PromotionRules.givesUpAfterFailure(s);
        }
        if (control.standbySignal()) {
            Optional<Decision> handOver =
                    s.memory().leader().crashedSinceNanos().isPresent()
                                    && s.since(s.memory().leader().crashedSinceNanos().getAsLong())
                                                    .compareTo(s.settings().primaryStartTimeout())
                                            > 0
                            ? FailedLeaderRules.handOver(s, "the server can't be started")
                            : Optional.empty();
            if (handOver.isPresent()) {
                return handOver.get();
            }
            return retried(
                    s,
                    "recovery.holder-starts-standby",
                    "this member leads, and its server is a stopped standby",
                    TimelineCheck.startAlone(s));
        }
        Optional<Decision> newer =
                LeaseGapRules.barsPrimary(s).or(() -> othersLedSince(s, control));
        if (newer.isPresent()) {
            return newer.get();
        }
        Duration limit = startLimit(s, control);
        Memory memory =
                s.memory().leader().crashedSinceNanos().isPresent()
                        ? s.memory()
                        : s.memory()
                                .inLeader(it -> it.withCrashedSince(OptionalLong.of(s.nowNanos())));
        Situation known = s.withMemory(memory);
        Duration down = s.since(memory.leader().crashedSinceNanos().getAsLong());
        Optional<String> trouble = CrashRules.trouble(known);
        Optional<String> stoppedBecause = memory.leader().stoppedBecause();
        boolean giveUp =
                stoppedBecause.isPresent()
                        || limit.isZero()
                        || down.compareTo(limit) > 0
                        || memory.rejoin().failedStarts() > 0
                        || trouble.isPresent();
        if (giveUp) {
            String since =
                    stoppedBecause.orElse(
                            "the server has been down for " + down.toSeconds() + " s");
            Optional<Decision> handOver =
                    FailedLeaderRules.handOver(
                            known, since + trouble.map(why -> "; " + why).orElse(""));
            if (handOver.isPresent()) {
                return handOver.get();
            }
            Optional<Decision> staysDown = CrashRules.staysDown(known);
            if (staysDown.isPresent()) {
                return staysDown.get();
            }
        }
        return SlowRecovery.handsOver(known)
                .orElseGet(() -> restarts(known, control, limit.minus(down)));
    }

    private static Decision restarts(Situation s, ControlData control, Duration left) {
        return retried(
                s,
                "recovery.restarts-crashed-primary",
                control.isShutDownPrimary()
                        ? "the primary was stopped cleanly, and this member holds the leader key"
                        : "the primary is down; this member still holds the leader key, so no other member was promoted",
                new Operation.StartPrimary(
                        Durations.longer(left, MINIMUM_START),
                        !control.isShutDownPrimary(),
                        s.memory().leader().wasVacant()));
    }

    /**
     * A {@code primary_start_timeout} of 0 applies to crashes. After a clean stop, such as an
     * interrupted switchover, only this server may have the last commits.
     */
    private static Duration startLimit(Situation s, ControlData control) {
        Duration limit = s.settings().primaryStartTimeout();
        boolean clean = control.state() == LocalServer.ClusterState.SHUT_DOWN;
        return clean && limit.isZero() ? MINIMUM_START : limit;
    }

    /**
     * The key proves that no other member led, unless etcd was restored from a backup. A new or
     * disconnected agent can't detect that, so it checks for a later timeline. The control file has
     * only the last checkpoint's timeline, but a leader publishes its own at once.
     */
    private static Optional<Decision> othersLedSince(Situation s, ControlData control) {
        int own = Math.max(control.timeline(), s.cluster().history().clusterTimeline());
        List<Member> asked = OtherMembers.toAsk(s, Optional.empty());
        if (!s.memory().leader().leadLapsed() || asked.isEmpty()) {
            return Optional.empty();
        }
        if (s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "recovery.asks-who-led",
                            "the primary is down, and this agent can't tell whether it led all the time",
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        return s.peers().get().entrySet().stream()
                .filter(entry -> LeaseGapRules.showsLaterLeader(entry.getValue(), own).isPresent())
                .findFirst()
                .map(entry ->
                        Decision.of(
                                        "recovery.newer-timeline-gives-up-lead",
                                        entry.getKey()
                                                + " is on a later timeline than "
                                                + own
                                                + ", whatever the leader key says",
                                        s.memory(),
                                        new Action.ReleaseLeadership(Optional.empty()))
                                .atOnce());
    }

    /**
     * Even a late start gets this much, so that a failing hand-over doesn't make starting
     * impossible.
     */
    static final Duration MINIMUM_START = Duration.ofSeconds(10);

    /** Without a leader, the last primary resumes. Any other server starts as a standby. */
    private static Decision alone(Situation s, ControlData control) {
        if (!s.yieldIsOver()) {
            Decision waits =
                    Decision.of(
                                    "recovery.waits-for-successor",
                                    "this member gave up the leader key a moment ago and waits for the next leader",
                                    s.memory())
                            .after(Duration.ofMillis(100));
            return FailedPromotions.unable(s).isPresent() ? LongVacancy.explained(s, waits) : waits;
        }
        return ResumeRules.decide(s, control).orElseGet(() -> startsForElection(s));
    }

    private static Decision startsForElection(Situation s) {
        return Decision.of(
                "recovery.starts-for-election",
                (s.namesakeLeads() ? IdentityRules.NAMESAKE : "there is no leader")
                        + "; a running standby can take part in the election",
                s.memory(),
                new Action.Start(TimelineCheck.startAlone(s)));
    }

    private static Decision retried(Situation s, String rule, String reason, Operation operation) {
        return s.reached(s.memory().rejoin().retryAtNanos())
                ? new Decision(
                        rule,
                        reason,
                        starts(s, operation),
                        s.memory(),
                        new Decision.Next.LoopWait())
                : Decision.of(
                                rule + "-again",
                                reason
                                        + "; "
                                        + s.memory().rejoin().failedStarts()
                                        + " starts failed, the next follows soon",
                                s.memory())
                        .after(Duration.ofMillis(500));
    }

    private static List<Action> starts(Situation s, Operation operation) {
        if (!operation.makesPrimary()) {
            return List.of(new Action.Start(operation));
        }
        List<Action> actions = new ArrayList<>(StrictGate.start(s, operation));
        CleanRelease.removal(s).ifPresent(actions::addFirst);
        return List.copyOf(actions);
    }
}
