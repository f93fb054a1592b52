package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.MembersCommand;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Makes agents read their configuration files again. */
@Command(name = "reload", description = "Make members read their configuration again.")
public final class ReloadCommand extends MembersCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "default: all members of the configured cluster")
    private List<String> words = List.of();

    @Mixin private final Strictness strictness = new Strictness();

    @Override
    public Integer call() {
        return withChosen(
                words,
                (groups, chosen) -> {
                    confirm("reload", chosen);
                    return strictness.exitCode(
                            sendToEach(
                                    chosen,
                                    "reload",
                                    member -> reload(member, groups.viewOf(member))));
                });
    }

    private void reload(Member member, ClusterView view) throws ApiUnreachableException {

        ApiAnswer answer = session().api().send(member, "POST", "reload", null, MemberApi.QUICK);
        print(
                switch (strictness.check(answer).status()) {
                    case 200 -> "No changes to apply on member " + member.name();
                    case 202 ->
                            "Reload request received for member %s and will be processed within %d seconds"
                                    .formatted(
                                            member.name(),
                                            settings(view).timing().loopWait().toSeconds());
                    default -> failed("reload for member " + member.name(), answer);
                });
    }
}
