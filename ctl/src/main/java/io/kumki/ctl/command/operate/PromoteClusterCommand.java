package io.kumki.ctl.command.operate;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.StandbySection;
import java.util.Optional;
import java.util.SortedMap;
import picocli.CommandLine.Command;

/** Makes a standby cluster a cluster that takes writes. */
@Command(
        name = "promote-cluster",
        description = {
            "Promote a standby cluster, so that it takes writes. It can lose commits.",
            "The cluster lacks each commit that it hasn't received. Stop or demote the remote primary first, or both will take writes."
        })
public final class PromoteClusterCommand extends ClusterRoleSwitch {

    @Override
    protected String verb() {
        return "promote";
    }

    @Override
    protected String noun() {
        return "promotion";
    }

    @Override
    protected ServerRole wantedRole() {
        return ServerRole.PRIMARY;
    }

    @Override
    protected boolean formerLeaderComesBack() {
        return false;
    }

    /** A demotion that can't be finished leaves no leader, or one that is still a primary. */
    @Override
    protected Optional<Member> withoutLeader(ClusterView view) {
        return isSet(view)
                ? view.members().values().stream()
                        .filter(member -> member.addresses().apiUrl().isPresent())
                        .findFirst()
                : Optional.empty();
    }

    @Override
    protected boolean isDone(ClusterView view, Member leader) {
        return super.isDone(view, leader) && !isSet(view);
    }

    private static boolean isSet(ClusterView view) {
        return view.config().filter(config -> StandbySection.isSet(config.values())).isPresent();
    }

    @Override
    protected Optional<SortedMap<String, Object>> remote() {
        return Optional.empty();
    }
}
