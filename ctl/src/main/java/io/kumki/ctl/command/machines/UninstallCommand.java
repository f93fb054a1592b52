package io.kumki.ctl.command.machines;

import io.kumki.ctl.install.wayout.Uninstallation;
import io.kumki.ctl.procedure.ProcedureFlow;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Undoes an installation or an adoption on the leader. */
@Command(
        name = "uninstall",
        description =
                "Turn the leader on this machine into a plain Debian server. It keeps the data.")
public final class UninstallCommand extends SetupCommand {
    @Option(names = "--check", description = "only say what would change")
    private boolean check;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Override
    protected void run() throws IOException {
        new Uninstallation(session()).run(ProcedureFlow.Mode.of(check, force));
    }
}
