package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.MemberTable;
import io.kumki.ctl.members.MemberTable.Style;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Deletes all keys of a cluster; always asks. */
@Command(
        name = "remove",
        description = {
            "Delete a whole cluster's keys from etcd.",
            "They hold its settings, and say which members have all commits. So a later start can lose commits. For one member, see 'machine remove' and 'forget'."
        })
public final class RemoveCommand extends ClusterCommand {

    @Parameters(paramLabel = "CLUSTER_NAME", description = "always required")
    private String name = "";

    @Mixin private final FormatOption format = new FormatOption();

    @Override
    public Integer call() {
        if (groupMissing()) {
            throw groupNeeded();
        }
        try (ClusterAccess cluster = open(name, chosenGroup())) {
            ClusterView view = cluster.read();
            print(
                    MemberTable.format(
                            cluster,
                            Groups.of(cluster.group().orElse(0), view),
                            Style.of(format.chosen()),
                            false));
            confirm(view);
            WriteOutcome outcome = cluster.write(cluster.store().deleteCluster());
            if (outcome instanceof WriteOutcome.Rejected(String reason, _)) {
                throw new CtlException("etcd refused to delete the cluster: " + reason);
            }
            return DONE;
        }
    }

    private void confirm(ClusterView view) {
        Console console = console();
        if (!console.prompt("Please confirm the cluster name to remove").equals(name)) {
            throw new CtlException("Cluster names specified do not match");
        }
        String aware =
                console.prompt(
                        "You are about to remove all information in DCS for "
                                + name
                                + ", please type: \"Yes I am aware\"");
        if (!aware.equals("Yes I am aware")) {
            throw new CtlException("You did not exactly type \"Yes I am aware\"");
        }
        Optional<MemberName> leader = view.leader();
        if (leader.isPresent()
                && !console.prompt(
                                "This cluster currently is healthy. Please specify the leader name"
                                        + " to continue")
                        .equals(leader.get().value())) {
            throw new CtlException("You did not specify the current leader of the cluster");
        }
    }
}
