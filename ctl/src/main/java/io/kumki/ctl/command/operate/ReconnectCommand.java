package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.MembersCommand;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Makes poolers replace their server connections. */
@Command(
        name = "reconnect",
        description =
                "Make the poolers close their server connections. Their clients stay connected.")
public final class ReconnectCommand extends MembersCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "default: all members of the configured cluster")
    private List<String> words = List.of();

    private boolean incomplete;

    @Override
    public Integer call() {
        int exitCode =
                withChosen(
                        words,
                        (_, chosen) -> {
                            confirm("reconnect the poolers of", chosen);
                            return sendToEach(chosen, "reconnect", this::reconnect);
                        });
        return incomplete ? FAILED : exitCode;
    }

    private void reconnect(Member member) throws ApiUnreachableException {
        ApiAnswer answer =
                session()
                        .api()
                        .send(
                                member,
                                "POST",
                                "pooler",
                                Map.of("action", "reconnect"),
                                MemberApi.QUICK);
        String result = answer.status() == 200 ? answer.json().path("reconnect").asText() : "";
        incomplete |= !result.equals("done") && !result.equals("off");
        print(
                switch (result) {
                    case "done" ->
                            "The pooler of "
                                    + member.name()
                                    + " closes each server connection as soon as it is idle";
                    case "off" -> member.name() + " has no pooler";
                    case "down" ->
                            "Failed: the pooler of "
                                    + member.name()
                                    + " doesn't answer; see kumkictl list --pooler";
                    default -> failed("reconnect for member " + member.name(), answer);
                });
    }
}
