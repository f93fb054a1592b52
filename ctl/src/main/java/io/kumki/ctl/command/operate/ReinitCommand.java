package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.Selection;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.explain.EventFeed;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.health.Report;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Replaces the data of standbys with a new base backup. */
@Command(
        name = "reinit",
        description = {
            "Replace the data of standbys with a new base backup.",
            "It can lose commits that only such a standby has."
        })
public final class ReinitCommand extends ClusterCommand {

    private static final Logger LOG = LoggerFactory.getLogger(ReinitCommand.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "the cluster (default: the configured one) and its standbys to rebuild")
    private List<String> words = List.of();

    @Option(names = "--force", description = "don't ask; cancel any running operation")
    private boolean force;

    @Option(names = "--from-leader", description = "copy from the leader only")
    private boolean fromLeader;

    @Option(names = "--wait", description = "wait until it is done")
    private boolean wait;

    @Mixin private final Strictness strictness = new Strictness();

    @Override
    public Integer call() {
        Target target = target(words);
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            Groups groups = cluster.readGroups();
            List<Member> chosen = choose(cluster, groups, target.members());
            LossWarnings warnings = new LossWarnings(session());
            chosen.forEach(member -> warnings.ofReinit(groups.viewOf(member), member.name()));
            if (!force && !chosen.isEmpty()) {
                Selection.confirm(this, "reinitialize", chosen);
            }
            List<Member> started = new ArrayList<>();
            int exitCode = DONE;
            for (Member member : chosen) {
                try {
                    if (reinitialize(member)) {
                        started.add(member);
                    }
                } catch (ApiUnreachableException e) {
                    print(
                            "Failed: reinitialize for member "
                                    + member.name()
                                    + ", "
                                    + e.getMessage());
                    exitCode = FAILED;
                }
            }
            if (wait) {
                try (Progress progress = console().progress("Waiting")) {
                    if (!awaitEnd(started, progress)) {
                        exitCode = FAILED;
                    }
                }
            }
            return strictness.exitCode(exitCode);
        }
    }

    /**
     * Without names it asks for one, and with {@code --force} it does nothing. It never chooses
     * all.
     */
    private List<Member> choose(ClusterAccess cluster, Groups groups, List<String> members) {
        List<Member> standbys =
                new Selection(RoleFilter.replica, members)
                        .choose(this, cluster, groups, RoleFilter.replica.toString());
        if (!members.isEmpty()) {
            return standbys;
        }
        if (force) {
            return List.of();
        }
        String answer =
                console()
                        .prompt(
                                "Which member do you want to reinitialize ["
                                        + Selection.list(standbys)
                                        + "]?",
                                "");
        List<Member> named =
                standbys.stream().filter(m -> m.name().value().equals(answer)).toList();
        if (named.isEmpty()) {
            throw new CtlException(answer + " is not a member of cluster");
        }
        return named;
    }

    private boolean reinitialize(Member member) throws ApiUnreachableException {
        ApiAnswer answer = request(member, force);
        if (!accepted(answer)
                && answer.body().endsWith(ReportPhrases.BUSY)
                && !force
                && console().confirm("Do you want to cancel it and reinitialize anyway?")) {
            answer = request(member, true);
        }
        return accepted(strictness.check(answer));
    }

    private ApiAnswer request(Member member, boolean forced) throws ApiUnreachableException {
        Map<String, Object> body = Map.of("force", forced, "from_leader", fromLeader);
        ApiAnswer answer =
                session().api().send(member, "POST", "reinitialize", body, MemberApi.QUICK);
        print(
                accepted(answer)
                        ? "Success: reinitialize for member " + member.name()
                        : failed("reinitialize for member " + member.name(), answer));
        return answer;
    }

    private static boolean accepted(ApiAnswer answer) {
        return answer.status() < 400;
    }

    /** Returns false if a copy failed. */
    private boolean awaitEnd(List<Member> started, Progress progress) {
        List<Member> waiting = new ArrayList<>(started);
        int announced = 0;
        boolean succeeded = true;
        while (!waiting.isEmpty()) {
            if (waiting.size() != announced) {
                print("Waiting for reinitialize to complete on: " + Selection.list(waiting));
                announced = waiting.size();
            }
            session().sleep(POLL_INTERVAL);
            List<Report> reports = Reports.of(session(), waiting);
            progress.update(
                    reports.stream()
                            .map(report -> report.name() + ": " + report.activity())
                            .collect(Collectors.joining("; ")));
            for (Report report : reports) {
                report.failure().ifPresent(failure -> LOG.warn("{}", failure));
                if (report.failure().isEmpty()
                        && !report.state().is(ServerState.CREATING_REPLICA)) {
                    Optional<String> failure = failureOfCopy(report);
                    print(
                            failure.map(why ->
                                            "Failed: reinitialize for member "
                                                    + report.name()
                                                    + ", "
                                                    + why)
                                    .orElse("Reinitialize is completed on: " + report.name()));
                    succeeded &= failure.isEmpty();
                    waiting.remove(report.member());
                }
            }
        }
        return succeeded;
    }

    /** The state doesn't show a refused copy, but Kumki's events do. Patroni has none. */
    private Optional<String> failureOfCopy(Report report) {
        if (!report.status().has("kumki")) {
            return Optional.empty();
        }
        try {
            return EventFeed.recent(session().api(), report.member()).reversed().stream()
                    .filter(event -> event.type().equals("operation-end"))
                    .filter(event -> event.text("operation").equals("reinitialize"))
                    .findFirst()
                    .map(event -> event.text("outcome"))
                    .filter(outcome -> !outcome.startsWith("done"))
                    .map(outcome -> outcome.replaceFirst("^failed: ", ""));
        } catch (ApiUnreachableException e) {
            LOG.warn(
                    "can't check whether the copy on {} succeeded: {}",
                    report.name(),
                    e.getMessage());
            return Optional.empty();
        }
    }
}
