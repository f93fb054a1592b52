package io.kumki.ctl.command;

import io.kumki.ctl.procedure.ProcedureClient;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.ProcedureKind;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about the roles in {@code postgresql.authentication}. */
@Command(
        name = "passwords",
        description = "Change the passwords of the cluster's own roles.",
        subcommands = PasswordsCommand.Rotate.class)
final class PasswordsCommand extends CtlCommand {
    @Override
    public Integer call() {
        throw wrongUsage("Missing command: rotate.");
    }

    @Command(
            name = "rotate",
            description = "Give each role the next_password that the members have for it.")
    static final class Rotate extends ClusterCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "CLUSTER_NAME",
                description = "default: the configured cluster")
        private @Nullable String name;

        @Option(
                names = "--dry-run",
                description = "only compare the members' passwords, and show the plan")
        private boolean dryRun;

        @Option(names = "--cancel", description = "end a rotation that hasn't set the passwords")
        private boolean cancel;

        @Option(names = "--force", description = "don't ask for confirmation")
        private boolean force;

        @Override
        public Integer call() {
            if (dryRun && cancel) {
                throw wrongUsage("Give only one of --dry-run and --cancel.");
            }
            try (ClusterAccess cluster = open(clusterName(name), requiredGroup(!force))) {
                if (cluster.allGroups()) {
                    throw groupNeeded();
                }
                existing(cluster);
                ProcedureClient client = new ProcedureClient(session(), cluster);
                if (cancel) {
                    client.cancel(Set.of(ProcedureKind.PASSWORD_ROTATION));
                } else {
                    client.run(
                            ProcedureKind.PASSWORD_ROTATION,
                            Map.of(),
                            ProcedureFlow.Mode.of(dryRun, force));
                }
                return DONE;
            }
        }
    }
}
