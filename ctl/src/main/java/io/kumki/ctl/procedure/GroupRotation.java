package io.kumki.ctl.procedure;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.RoutinePlans;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Rotates the passwords in all groups of a Citus cluster. It can be run again after an
 * interruption.
 *
 * <p>The workers' requests stay open while the coordinator's leader compares their next passwords
 * with its own. The coordinator then goes first, because it changes the superuser's password in all
 * groups at once.
 */
public final class GroupRotation {

    private static final ProcedureKind KIND = ProcedureKind.PASSWORD_ROTATION;
    private static final Map<String, String> ARGUMENTS = Map.of(RoutinePlans.ALL_GROUPS, "true");
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    private final EachGroup all;
    private final ProcedureFlow flow;
    private final Map<ClusterAccess, Long> requests = new LinkedHashMap<>();
    private Optional<ProcedureRun> checked = Optional.empty();

    public GroupRotation(EachGroup all) {
        this.all = all;
        this.flow = new ProcedureFlow(all.session());
    }

    /** A refusal or a failure is a {@link CtlException}. */
    public void run(ProcedureFlow.Mode mode) {
        if (EachGroup.number(all.groups().getLast()) != 0) {
            throw new CtlException("etcd has no coordinator (group 0). Start its members");
        }
        all.groups().forEach(this::awaitEarlierRun);
        try {
            all.check(this::check);
            print(checked.orElseThrow().detail());
            if (mode == ProcedureFlow.Mode.CHECK_ONLY) {
                print(ProcedureFlow.NO_OBSTACLE);
                return;
            }
            flow.ask(
                    "Begin the " + KIND.title() + " of " + EachGroup.names(all.groups()) + "?",
                    mode);
            new EachGroup(all.session(), all.groups().reversed())
                    .untilFailure(
                            this::rotate,
                            _ ->
                                    "Keep both passwords on all members, remove the cause, and run the command again");
        } finally {
            requests.forEach(ProcedureFlow::withdraw);
        }
        print("Finished the " + KIND.title() + " of all groups.");
    }

    private void awaitEarlierRun(ClusterAccess group) {
        flow.follow(() ->
                group.read().procedures().of(KIND).filter(ProcedureRun::active).stream()
                        .map(_ ->
                                "Waiting for the earlier "
                                        + KIND.title()
                                        + " of group "
                                        + EachGroup.number(group))
                        .toList());
    }

    private void check(ClusterAccess group) {
        print("Checking the " + KIND.title() + " of group " + EachGroup.number(group));
        long number =
                ProcedureFlow.change(
                                group,
                                view ->
                                        ProcedureRequests.check(
                                                view,
                                                KIND,
                                                ARGUMENTS,
                                                all.session().clock().instant()))
                        .run()
                        .orElseThrow()
                        .number();
        requests.put(group, number);
        Waiting.until(
                all.session(),
                ANSWER_LIMIT,
                () -> {
                    ClusterView view = group.read();
                    return ProcedureRequests.silent(view, checking(view, number)).stream()
                            .findFirst()
                            .map(name -> "the check of " + name);
                });
        ClusterView view = group.read();
        ProcedureRun run = checking(view, number);
        run.reports().forEach((name, report) -> flow.printReport(name, report.ok(), report.text()));
        ProcedureFlow.allowed(() -> ProcedureRequests.start(view, number));
        if (checked.filter(other -> !roles(other).equals(roles(run))).isPresent()) {
            throw new CtlException(
                    "it has a next_password for "
                            + roles(run)
                            + ", but the groups before it have one for "
                            + roles(checked.get())
                            + ". Set the same next_password on all members of all groups, and reload them");
        }
        checked = Optional.of(run);
    }

    private void rotate(ClusterAccess group) {
        print("Beginning the " + KIND.title() + " of group " + EachGroup.number(group));
        long number = requests.getOrDefault(group, 0L);
        ProcedureFlow.change(group, view -> ProcedureRequests.start(view, number));
        new ProcedureClient(all.session(), group).follow(number);
    }

    private static String roles(ProcedureRun run) {
        return run.value("roles").orElse("");
    }

    private static ProcedureRun checking(ClusterView view, long number) {
        return ProcedureFlow.allowed(() -> ProcedureRequests.checking(view, number));
    }

    private void print(String text) {
        all.session().console().print(text);
    }
}
