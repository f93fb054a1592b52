package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.StaleData;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.CommandRefusal;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.StrictGate;
import io.kumki.ha.sync.SyncLeaveRules;
import io.kumki.ha.sync.SyncTakeover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** What an operator asked of this member. */
public final class OperatorRules {

    /** Reloading a standby's recovery settings usually takes milliseconds. */
    private static final Duration FOLLOW_WAIT = Duration.ofSeconds(5);

    private OperatorRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.command().isEmpty()) {
            return Optional.empty();
        }
        return switch (s.command().get()) {
            case OperatorCommand.RestartNow(var conditions) -> Optional.of(restart(s, conditions));
            case OperatorCommand.Reinitialize reinitialize ->
                    Optional.of(ReinitializeRules.decide(s, reinitialize));
            case OperatorCommand.Shutdown() -> ShutdownRules.decide(s);
        };
    }

    /**
     * When the rules should get a request for a restart. It waits outside of them, so that it can't
     * delay an election.
     */
    public static Moment momentOfRestart(
            Situation s, ScheduledRestart.Conditions conditions, long sinceNanos) {
        return unmet(s, conditions).isPresent()
                ? new Moment.Now()
                : Moment.of(s, conditions.waitLimit(), sinceNanos);
    }

    private static Decision restart(Situation s, ScheduledRestart.Conditions conditions) {
        if (s.ongoing().isPresent()) {
            return waitOrRefuse(s, "restart.busy");
        }
        boolean stopped = s.server().ended();
        boolean standby =
                s.server().control().filter(LocalServer.ControlData::standbySignal).isPresent();
        boolean mayBePrimary = s.iHoldKey() || s.paused() && s.vacant();
        if (s.server().control().isEmpty() || stopped && !standby && !mayBePrimary) {
            return refuse(
                    s,
                    "restart.would-start-a-second-primary",
                    new CommandRefusal.NotPossible(
                            "the server is stopped, and would start as a primary without the"
                                    + " leader key"));
        }
        if (stopped && !standby && LeaseGapRules.doubtLeft(s).isPositive()) {
            return refuse(
                    s,
                    "restart.waits-after-absence",
                    new CommandRefusal.NotPossible(
                            LeaseGapRules.DOUBT
                                    + ". The agent starts the server once it is sure that no other member leads"));
        }
        Optional<String> old = stopped && !standby ? oldData(s) : Optional.empty();
        if (old.isPresent()) {
            return refuse(
                    s,
                    "restart.would-start-old-data",
                    new CommandRefusal.NotPossible(
                            "the server is stopped, and would start as a primary with"
                                    + " old data: "
                                    + old.get()
                                    + ". Start the member that led last. After \"kumkictl resume\""
                                    + " this server starts as a standby"));
        }
        if (s.server().postmaster() == LocalServer.Postmaster.STARTING) {
            return Decision.of(
                    "restart.still-starting",
                    "postgres is still starting",
                    s.memory(),
                    new Action.RefuseCommand(new CommandRefusal.StillStarting()));
        }
        Optional<String> unmet = unmet(s, conditions);
        if (unmet.isPresent()) {
            return Decision.of(
                    "restart.conditions-not-met",
                    unmet.get(),
                    s.memory(),
                    new Action.RefuseCommand(new CommandRefusal.ConditionsNotMet()));
        }
        Optional<Decision> leaves = SyncLeaveRules.first(s, "an operator asked for a restart");
        if (leaves.isPresent()) {
            return leaves.get();
        }
        Operation restart = new Operation.Restart(startLimit(s, conditions));
        return new Decision(
                "restart.restarts",
                "an operator asked for a restart",
                standby ? List.of(new Action.Start(restart)) : StrictGate.start(s, restart),
                s.memory(),
                new Decision.Next.LoopWait());
    }

    /** Why others may have led since this stopped server was a primary. */
    private static Optional<String> oldData(Situation s) {
        if (s.iHoldKey()) {
            if (EtcdRollback.leaderKeyIsOld(s)) {
                return Optional.of("etcd was rolled back, so its leader key may be old");
            }
            return SyncTakeover.mayClaim(s)
                    ? Optional.empty()
                    : Optional.of(SyncTakeover.whyItMayLack(s));
        }
        Optional<String> stale = StaleData.why(s, Comparison.newestTimeline(s));
        if (stale.isPresent()) {
            return stale;
        }
        return SyncTakeover.hasEveryCommit(s)
                ? Optional.empty()
                : Optional.of(SyncTakeover.whyItMayLack(s));
    }

    /**
     * A {@code primary_start_timeout} of 0 applies to crashes. A restart must not cause a failover.
     */
    private static Duration startLimit(Situation s, ScheduledRestart.Conditions conditions) {
        if (conditions.timeoutSeconds().isPresent()) {
            return Duration.ofSeconds(conditions.timeoutSeconds().getAsInt());
        }
        Duration usual = s.settings().primaryStartTimeout();
        return usual.isZero() ? RecoveryRules.MINIMUM_START : usual;
    }

    /** The first condition that doesn't hold. */
    private static Optional<String> unmet(Situation s, ScheduledRestart.Conditions conditions) {
        ServerRole role = Published.role(s);
        if (conditions.role().filter(wanted -> !wanted.equals(role.text())).isPresent()) {
            return Optional.of(
                    "asked for role " + conditions.role().get() + ", the role is " + role);
        }
        if (conditions.restartPending() && s.server().pendingRestart().isEmpty()) {
            return Optional.of("no restart is pending");
        }
        int version = s.server().answer().map(answer -> answer.info().version()).orElse(0);
        if (conditions.postgresVersion().isEmpty()) {
            return Optional.empty();
        }
        String wanted = conditions.postgresVersion().get();
        OptionalInt limit = numeric(wanted);
        if (limit.isEmpty()) {
            return Optional.of("\"" + wanted + "\" isn't a PostgreSQL version");
        }
        return version < limit.getAsInt()
                ? Optional.empty()
                : Optional.of("the server's version " + version + " isn't below " + wanted);
    }

    /** {@code 15.4} as 150004, {@code 9.6.24} as 90624; empty for anything else. */
    private static OptionalInt numeric(String version) {
        if (!version.matches("[0-9]{1,3}(\\.[0-9]{1,3}){1,2}")) {
            return OptionalInt.empty();
        }
        String[] parts = version.split("\\.", -1);
        int number = Integer.parseInt(parts[0]) * 10_000;
        return OptionalInt.of(
                parts.length == 2
                        ? number + Integer.parseInt(parts[1])
                        : number + Integer.parseInt(parts[1]) * 100 + Integer.parseInt(parts[2]));
    }

    /**
     * Refuses a command because an operation is running. A reload of the recovery settings is
     * awaited instead, because scripts change a setting and then restart at once.
     */
    static Decision waitOrRefuse(Situation s, String refusingRule) {
        Situation.Ongoing ongoing = s.ongoing().orElseThrow();
        Duration left = FOLLOW_WAIT.minus(s.since(ongoing.startedNanos()));
        if (ongoing.operation() instanceof Operation.Follow && left.isPositive()) {
            return Decision.of(
                            "operation.delays-command",
                            "the operator's command waits until the standby has its new recovery settings",
                            s.memory())
                    .after(Durations.shorter(left, Duration.ofMillis(200)));
        }
        return refuse(s, refusingRule, new CommandRefusal.Busy(ongoing.operation().title()));
    }

    static Decision refuse(Situation s, String rule, CommandRefusal refusal) {
        return Decision.of(rule, refusal.describe(), s.memory(), new Action.RefuseCommand(refusal));
    }
}
