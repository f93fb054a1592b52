package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.MembersCommand;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Discards what was scheduled: restarts, or the switchover. */
@Command(name = "flush", description = "Discard scheduled restarts, or the scheduled switchover.")
public final class FlushCommand extends MembersCommand {

    private static final Logger LOG = LoggerFactory.getLogger(FlushCommand.class);

    @Parameters(
            arity = "1..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...] restart|switchover",
            hideParamSyntax = true,
            description = "the last word says what to discard")
    private List<String> arguments = List.of();

    @Mixin private final Strictness strictness = new Strictness();

    @Override
    public Integer call() {
        String what = arguments.getLast();
        List<String> words = arguments.subList(0, arguments.size() - 1);
        int code =
                switch (what) {
                    case "restart" -> withChosen(words, (_, chosen) -> flushRestarts(chosen));
                    case "switchover" -> flushSwitchover(target(words).cluster());
                    default ->
                            throw wrongUsage(
                                    "Invalid value for '[restart|switchover]': '"
                                            + what
                                            + "' is not one of 'restart', 'switchover'.");
                };
        return strictness.exitCode(code);
    }

    private int flushRestarts(List<Member> chosen) {
        confirm("flush", chosen);
        return sendToEach(chosen, "flush scheduled restart", this::flushRestart);
    }

    private void flushRestart(Member member) throws ApiUnreachableException {
        if (member.status().scheduledRestart().isEmpty()) {
            print("No scheduled restart for member " + member.name());
            return;
        }
        ApiAnswer answer = session().api().send(member, "DELETE", "restart", null, MemberApi.QUICK);
        print(deleted(member, strictness.check(answer)));
    }

    static String deleted(Member member, ApiAnswer answer) {
        String what = "flush scheduled restart for member " + member.name();
        return answer.status() == 200 ? "Success: " + what : failed(what, answer);
    }

    private int flushSwitchover(String name) {
        try (ClusterAccess cluster = open(name, chosenGroup())) {
            ClusterView view = cluster.read();
            FailoverRequest request = view.failover();
            if (!request.cancellable()) {
                print("No pending scheduled switchover");
                if (cluster.allGroups()) {
                    console()
                            .printError(
                                    "Note: that is about the coordinator. Name a worker with --group");
                }
                return DONE;
            }
            for (Member member : RoleFilter.leaderFirst(view)) {
                if (settledBy(member)) {
                    return DONE;
                }
            }
            print(now() + " Could not find any accessible member of cluster " + name);
            OptionalLong revision =
                    request.modRevision() == 0
                            ? OptionalLong.empty()
                            : OptionalLong.of(request.modRevision());
            WriteOutcome written =
                    cluster.write(cluster.store().putFailover(FailoverRequest.NONE, revision));
            if (written instanceof WriteOutcome.Rejected(String reason, _)) {
                throw new CtlException(
                        "the scheduled switchover changed meanwhile and was left alone: " + reason);
            }
            return DONE;
        }
    }

    private boolean settledBy(Member member) {
        try {
            ApiAnswer answer =
                    session().api().send(member, "DELETE", "switchover", null, MemberApi.QUICK);
            if (answer.status() == 200 || answer.status() == 404) {
                strictness.check(answer);
                print((answer.status() == 200 ? "Success: " : "Failed: ") + answer.body());
                return true;
            }
            print(
                    "Failed: member=%s, status_code=%d, (%s)"
                            .formatted(member.name(), answer.status(), answer.body()));
        } catch (ApiUnreachableException e) {
            LOG.warn("{}", e.getMessage());
        }
        return false;
    }
}
