package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.AllGroups;
import io.kumki.ctl.command.base.MembersCommand;
import io.kumki.ctl.command.base.PlannedChange;
import io.kumki.ctl.command.base.ScheduledTime;
import io.kumki.ctl.command.base.Selection;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.procedure.GroupProcedures;
import io.kumki.ctl.procedure.ProcedureClient;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.RoutinePlans;
import java.time.OffsetDateTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restarts members' PostgreSQL servers, now or later. */
@Command(name = "restart", description = "Restart members' PostgreSQL servers.")
public final class RestartCommand extends MembersCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "default: all members of the configured cluster")
    private List<String> words = List.of();

    @Option(names = "--any", description = "only one member, chosen at random")
    private boolean any;

    @Option(names = "--scheduled", paramLabel = "TIME", description = "when, or \"now\"")
    private @Nullable String scheduled;

    @Option(
            names = "--pg-version",
            paramLabel = "VERSION",
            description = "only servers older than this, such as 15.4")
    private @Nullable String version;

    @Option(names = "--pending", description = "only members whose restart is pending")
    private boolean pending;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description =
                    "how long the start may take before a leader gives up, such as 60 or 5min")
    private @Nullable String timeout;

    @Option(
            names = "--rolling",
            description = "one member at a time: the standbys, a switchover, the old leader")
    private boolean rolling;

    @Option(names = "--dry-run", description = "with --rolling: only show the plan")
    private boolean dryRun;

    @Option(names = "--cancel", description = "with --rolling: restart no further member")
    private boolean cancel;

    @Mixin private final PlannedChange planned = new PlannedChange();

    @Mixin private final AllGroups allGroups = new AllGroups();

    @Mixin private final Strictness strictness = new Strictness();

    @Override
    public Integer call() {
        if (!rolling && (dryRun || cancel)) {
            throw wrongUsage("--dry-run and --cancel need --rolling.");
        }
        if (!rolling && allGroups.given()) {
            throw wrongUsage(
                    "--all-groups needs --rolling. Without both, restart acts on the members of all groups.");
        }
        return rolling ? roll() : withChosen(words, this::restartAll);
    }

    private int roll() {
        Target target = target(words);
        if (!target.members().isEmpty()
                || choosesByRole()
                || any
                || scheduled != null
                || version != null
                || timeout != null) {
            throw wrongUsage(
                    "--rolling chooses the members itself. Leave out their names, --role, --any, --scheduled, --pg-version and --timeout.");
        }
        if (dryRun && cancel) {
            throw wrongUsage("Give only one of --dry-run and --cancel.");
        }
        if (allGroups.given()) {
            return rollAllGroups(target.cluster());
        }
        try (ClusterAccess cluster = open(target.cluster(), requiredGroup(!forced()))) {
            if (cluster.allGroups()) {
                throw groupNeeded();
            }
            existing(cluster);
            ProcedureClient client = new ProcedureClient(session(), cluster);
            if (cancel) {
                client.cancel(Set.of(ProcedureKind.ROLLING_RESTART));
                return DONE;
            }
            Map<String, String> arguments = rollingArguments();
            warnOfSwitchover(cluster.read());
            return planned.run(
                    session(),
                    cluster.read().members().values(),
                    () -> {
                        client.run(
                                ProcedureKind.ROLLING_RESTART,
                                arguments,
                                ProcedureFlow.Mode.of(dryRun, forced()));
                        return DONE;
                    });
        }
    }

    private int rollAllGroups(String clusterName) {
        try (EachGroup all = allGroups.open(this, clusterName)) {
            GroupProcedures procedures = new GroupProcedures(all, ProcedureKind.ROLLING_RESTART);
            if (cancel) {
                procedures.cancel();
                return DONE;
            }
            Map<String, String> arguments = rollingArguments();
            all.groups().forEach(group -> warnOfSwitchover(group.read()));
            return planned.run(
                    session(),
                    all.groups().stream()
                            .flatMap(group -> group.read().members().values().stream())
                            .toList(),
                    () -> {
                        procedures.run(
                                arguments, ProcedureFlow.Mode.of(dryRun, forced()), this::remedy);
                        return DONE;
                    });
        }
    }

    private void warnOfSwitchover(ClusterView view) {
        if (!pending
                || view.leaderMember()
                        .filter(leader -> leader.status().restartPending())
                        .isPresent()) {
            new LossWarnings(session()).ofLeaderChange(view);
        }
    }

    private String remedy(List<ClusterAccess> left) {
        return pending
                ? "Remove the cause, and run the same command again"
                : "Remove the cause, and go on with --group %d in place of --all-groups%s"
                        .formatted(
                                EachGroup.number(left.getFirst()),
                                left.size() == 1
                                        ? ""
                                        : ". Then do the same for "
                                                + EachGroup.names(left.subList(1, left.size())));
    }

    private Map<String, String> rollingArguments() {
        Map<String, String> arguments = planned.limit().fields();
        arguments.put(RoutinePlans.PENDING, Boolean.toString(pending));
        return arguments;
    }

    private int restartAll(Groups groups, List<Member> members) {
        List<Member> chosen = members;
        Optional<OffsetDateTime> time =
                ScheduledTime.ask(session(), scheduled, "restart", forced());
        if (pending && time.isEmpty()) {
            chosen = chosen.stream().filter(m -> m.status().restartPending()).toList();
        }
        if (chosen.isEmpty()) {
            print("No members with a pending restart");
            return DONE;
        }
        if (any) {
            chosen = List.of(chosen.get(session().surroundings().random().nextInt(chosen.size())));
        }
        List<Member> due = chosen;
        return planned.run(session(), due, () -> restartEach(groups, due, time));
    }

    private int restartEach(Groups groups, List<Member> chosen, Optional<OffsetDateTime> time) {
        confirmRestart(chosen, time);
        Map<String, Object> body = body(chosen.stream().map(groups::viewOf).toList(), time);
        int code = sendToEach(chosen, "restart", member -> restart(member, body, time.isPresent()));
        return strictness.refused() && planned.limit().givesUp()
                ? FAILED
                : strictness.exitCode(code);
    }

    private void confirmRestart(List<Member> chosen, Optional<OffsetDateTime> time) {
        if (forced()) {
            return;
        }
        if (time.isEmpty()) {
            confirm("restart", chosen);
            return;
        }
        String question =
                "Are you sure you want to schedule restart of members %s at %s?"
                        .formatted(Selection.list(chosen), Timestamps.withOffset(time.get()));
        if (pending) {
            question =
                    question
                            + " Only those with a pending restart at that time are restarted. Is that OK?";
        }
        if (!console().confirm(question)) {
            throw new CtlException("Aborted scheduled restart");
        }
    }

    private Map<String, Object> body(List<ClusterView> views, Optional<OffsetDateTime> time) {
        Map<String, Object> body = new LinkedHashMap<>(planned.limit().fields());
        if (pending) {
            body.put("restart_pending", true);
        }
        String below = version;
        if (below == null && !forced()) {
            below =
                    console()
                            .prompt(
                                    "Restart if the PostgreSQL version is less than provided"
                                            + " (e.g. 9.5.2) ",
                                    "");
        }
        if (below != null && !below.isEmpty()) {
            checkVersion(below);
            body.put("postgres_version", below);
        }
        if (time.isPresent()) {
            if (views.stream().anyMatch(view -> settings(view).pause())) {
                throw ScheduledTime.pausedError("restart");
            }
            body.put("schedule", Timestamps.iso(time.get()));
        }
        if (timeout != null) {
            body.put("timeout", timeout);
        }
        return body;
    }

    static void checkVersion(String version) {
        if (!version.matches("[0-9]+(\\.[0-9]+)*")) {
            throw new CtlException("Invalid PostgreSQL version: " + version);
        }
        if (!version.matches("[0-9]+(\\.[0-9]+){1,2}")) {
            throw new CtlException(
                    "Invalid PostgreSQL version format: X.Y or X.Y.Z is accepted: " + version);
        }
    }

    private void restart(Member member, Map<String, Object> body, boolean later)
            throws ApiUnreachableException {
        MemberApi api = session().api();
        try (Progress _ = console().progress("Restarting " + member.name())) {
            if (forced() && later && member.status().scheduledRestart().isPresent()) {
                ApiAnswer deleted = api.send(member, "DELETE", "restart", null, MemberApi.QUICK);
                print(FlushCommand.deleted(member, deleted));
            }
            ApiAnswer answer = api.send(member, "POST", "restart", body, MemberApi.WORK);
            strictness.check(answer);
            print(
                    switch (answer.status()) {
                        case 200 -> "Success: restart on member " + member.name();
                        case 202 -> "Success: restart scheduled on member " + member.name();
                        case 409 ->
                                "Failed: another restart is already scheduled on member "
                                        + member.name();
                        default ->
                                failed("restart for member " + member.name(), answer)
                                        + answer.reason().map(why -> ": " + why).orElse("");
                    });
        }
    }
}
