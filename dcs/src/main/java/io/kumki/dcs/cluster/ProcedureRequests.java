package io.kumki.dcs.cluster;

import static io.kumki.dcs.cluster.ProcedureRefusedException.refuseIf;

import io.kumki.dcs.cluster.ProcedureRun.Phase;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What an operator may write to the key {@code procedure}, through kumkictl or the REST API. A
 * refusal is a {@link ProcedureRefusedException}.
 */
public final class ProcedureRequests {
    private ProcedureRequests() {}

    /** The first values of a run, and what the operator reads before starting it. */
    record Plan(Map<String, String> values, String text) {}

    /** Asks the members to check a request. */
    public static ProcedureState check(
            ClusterView view, ProcedureKind kind, Map<String, String> arguments, Instant now) {
        mustBeFree(view);
        if (kind != ProcedureKind.UPGRADE_CONFIRM && kind != ProcedureKind.UPGRADE_UNDO) {
            view.upgrade()
                    .filter(last -> last.waitingReserve().isPresent())
                    .ifPresent(last -> {
                        throw new ProcedureRefusedException(last.reminder());
                    });
        }
        Plan plan =
                switch (kind) {
                    case ROLLING_RESTART -> RoutinePlans.rollingRestart(view, arguments);
                    case PASSWORD_ROTATION -> RoutinePlans.passwordRotation(view, arguments);
                    case UPGRADE -> UpgradePlans.upgrade(view, arguments);
                    case UPGRADE_UNDO -> UpgradePlans.undo(view, arguments);
                    case UPGRADE_CONFIRM -> UpgradePlans.confirm(view, arguments);
                };
        // the clock keeps the numbers growing if etcd lost the key
        long number =
                Math.max(
                        view.procedures().run().map(ProcedureRun::number).orElse(0L) + 1,
                        now.toEpochMilli());
        return view.procedures()
                .with(
                        new ProcedureRun(
                                kind,
                                number,
                                Phase.CHECKING,
                                ProcedureRun.CHECK,
                                new TreeMap<>(plan.values),
                                new TreeMap<>(),
                                plan.text));
    }

    /** Hands a request to the agents, if all members have accepted it. */
    public static ProcedureState start(ClusterView view, long number) {
        ProcedureRun run = checking(view, number);
        mustBeFree(view);
        List<MemberName> silent = silent(view, run);
        refuseIf(view.members().isEmpty(), "no agent is running. Start the members");
        refuseIf(
                !silent.isEmpty(),
                "no answer from "
                        + silent
                        + ". Patroni and older versions of Kumki can't take part: upgrade such members, or remove them. Nothing was changed");
        refuseIf(
                !run.reports().values().stream().allMatch(ProcedureRun.Report::ok),
                "not all members can take part. Nothing was changed");
        return view.procedures().with(run.in(Phase.RUNNING, "Waiting for the agents"));
    }

    /** Drops a request that wasn't started, or ends a run before its point of no return. */
    public static ProcedureState cancel(ClusterView view) {
        ProcedureState state = view.procedures();
        ProcedureRun run =
                state.run()
                        .filter(last -> last.active() || last.phase() == Phase.CHECKING)
                        .orElseThrow(
                                () -> new ProcedureRefusedException("there is nothing to cancel"));
        refuseIf(
                run.phase() == Phase.COMMITTED,
                "the "
                        + run.kind().title()
                        + " has passed its point of no return. Wait for its end");
        return run.phase() == Phase.CHECKING
                ? new ProcedureState(Optional.empty(), state.upgrade(), state.modRevision())
                : state.with(run.in(Phase.FAILED, "an operator cancelled it"));
    }

    /** The request with that number, which must not have been started. */
    public static ProcedureRun checking(ClusterView view, long number) {
        return view.procedures()
                .run()
                .filter(run -> run.number() == number && run.phase() == Phase.CHECKING)
                .orElseThrow(() ->
                        new ProcedureRefusedException(
                                "request "
                                        + number
                                        + " was started, cancelled or replaced by another one"));
    }

    /** The running members that haven't reported on the current step. */
    public static List<MemberName> silent(ClusterView view, ProcedureRun run) {
        return view.members().keySet().stream().filter(name -> !run.reported(name)).toList();
    }

    private static void mustBeFree(ClusterView view) {
        view.procedure()
                .ifPresent(other -> {
                    throw new ProcedureRefusedException(
                            "the "
                                    + other.kind()
                                    + " is in progress, and only one procedure runs at a time");
                });
        refuseIf(
                settings(view).pause(),
                "the cluster is in maintenance mode. End it with kumkictl resume");
    }

    static ClusterSettings settings(ClusterView view) {
        return view.config()
                .map(ClusterSettings::of)
                .orElseThrow(() ->
                        new ProcedureRefusedException(
                                "etcd has no configuration of this cluster. Start its members"));
    }

    static void allowOnly(Map<String, String> arguments, String... names) {
        for (String name : arguments.keySet()) {
            refuseIf(
                    !List.of(names).contains(name),
                    "there is no argument \"" + name + "\". The arguments are: " + List.of(names));
        }
    }
}
