package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.members.MemberTable;
import io.kumki.ctl.members.MemberTable.Style;
import io.kumki.ctl.session.ClusterAccess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Prints the members of clusters as a replication tree. */
@Command(name = "topology", description = "Show the members as a replication tree.")
public final class TopologyCommand extends ClusterCommand {

    @Mixin private final WatchedClusters clusters = new WatchedClusters();

    @Override
    public Integer call() {
        clusters.forEachRound(session(), () -> clusters.names(session()).forEach(this::show));
        return DONE;
    }

    private void show(String name) {
        try (ClusterAccess cluster = open(name, chosenGroup())) {
            print(MemberTable.format(cluster, cluster.readGroups(), Style.TOPOLOGY, false));
        }
    }
}
