package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.session.ClusterAccess;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Prints the address of a member's server. */
@Command(name = "dsn", description = "Print a connection string for a member.")
public final class DsnCommand extends ClusterCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "CLUSTER_NAME",
            description = "default: the configured cluster")
    private @Nullable String name;

    @Mixin private final MemberChoice choice = new MemberChoice();

    @Override
    public Integer call() {
        choice.check();
        try (ClusterAccess cluster = open(clusterName(name), chosenGroup())) {
            ServerAddress address =
                    choice.find(cluster.readGroups())
                            .orElseThrow(() -> new CtlException("Can not find a suitable member"));
            print("host=" + address.host() + " port=" + address.port());
        }
        return DONE;
    }
}
