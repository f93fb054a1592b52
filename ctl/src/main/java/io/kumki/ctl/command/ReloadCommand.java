package io.kumki.ctl.command;

import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Makes agents read their configuration files again. */
@Command(name = "reload", description = "Make members read their configuration again.")
final class ReloadCommand extends ClusterCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "default: all members of the configured cluster")
    private List<String> words = List.of();

    @Option(
            names = {"-r", "--role"},
            paramLabel = "ROLE",
            description = "${COMPLETION-CANDIDATES}")
    private RoleFilter role = RoleFilter.any;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Override
    public Integer call() {
        Target target = target(words);
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            Groups groups = cluster.readGroups();
            List<Member> chosen =
                    new Selection(role, target.members()).choose(this, cluster, groups);
            if (!force) {
                Selection.confirm(this, "reload", chosen);
            }
            int exitCode = DONE;
            for (Member member : chosen) {
                exitCode = Math.max(exitCode, reload(member, groups.viewOf(member)));
            }
            return exitCode;
        }
    }

    private int reload(Member member, ClusterView view) {
        try {
            ApiAnswer answer =
                    session().api().send(member, "POST", "reload", null, MemberApi.QUICK);
            print(
                    switch (answer.status()) {
                        case 200 -> "No changes to apply on member " + member.name();
                        case 202 ->
                                "Reload request received for member %s and will be processed within %d seconds"
                                        .formatted(
                                                member.name(),
                                                settings(view).timing().loopWait().toSeconds());
                        default -> failed("reload for member " + member.name(), answer);
                    });
            return DONE;
        } catch (ApiUnreachableException e) {
            print("Failed: reload for member " + member.name() + ", " + e.getMessage());
            return FAILED;
        }
    }
}
