package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.session.ClusterAccess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Prints the address of a member's server. */
@Command(name = "dsn", description = "Print a connection string for a member.")
public final class DsnCommand extends ClusterCommand {

    @Mixin private final ClusterName name = new ClusterName();

    @Mixin private final MemberChoice choice = new MemberChoice();

    @Override
    public Integer call() {
        choice.check();
        try (ClusterAccess cluster = open(clusterName(name.given()), chosenGroup())) {
            ServerAddress address =
                    choice.find(cluster.readGroups())
                            .orElseThrow(() -> new CtlException("Can not find a suitable member"));
            print("host=" + address.host() + " port=" + address.port());
        }
        return DONE;
    }
}
