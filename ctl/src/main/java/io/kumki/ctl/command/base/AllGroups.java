package io.kumki.ctl.command.base;

import io.kumki.ctl.session.EachGroup;
import picocli.CommandLine.Option;

/** The option of a command that changes one Citus group, to change all of them instead. */
public final class AllGroups {

    @Option(names = "--all-groups", description = "all Citus groups: the workers, then group 0")
    private boolean given;

    public boolean given() {
        return given;
    }

    public EachGroup open(ClusterCommand command, String clusterName) {
        if (command.chosenGroup().isPresent()) {
            throw command.wrongUsage("Give only one of --group and --all-groups.");
        }
        return EachGroup.open(command.session(), clusterName);
    }
}
