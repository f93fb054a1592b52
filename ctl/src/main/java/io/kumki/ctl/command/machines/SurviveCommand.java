package io.kumki.ctl.command.machines;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.wayout.Survival;
import io.kumki.ctl.procedure.ProcedureFlow;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Makes the last member take writes. */
@Command(
        name = "survive",
        description =
                "Take writes on this machine alone, after etcd has lost its majority for good. It can lose commits.")
public final class SurviveCommand extends SetupCommand {
    @Parameters(arity = "0..1", paramLabel = "CLUSTER_NAME", description = "needed with --force")
    private @Nullable String name;

    @Option(names = "--check", description = "only say which commits may be missing")
    private boolean check;

    @Option(names = "--force", description = "don't ask for the cluster's name again")
    private boolean force;

    @Override
    protected void run() throws IOException {
        if (force && name == null) {
            throw wrongUsage("--force needs the cluster's name as its confirmation.");
        }
        Survival survival = new Survival(session());
        if (name != null && !name.equals(survival.clusterName())) {
            throw new CtlException(
                    "this machine belongs to the cluster %s, not to %s"
                            .formatted(survival.clusterName(), name));
        }
        survival.run(ProcedureFlow.Mode.of(check, force));
    }
}
