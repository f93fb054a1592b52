package io.kumki.ctl.command.data;

import io.kumki.ctl.citus.Formation;
import io.kumki.ctl.citus.RecoveryAcceptance;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Ends the report about a group that was recovered alone. */
@Command(
        name = "accept",
        description = {
            "Accept that a group was recovered from its backups alone, and repair its reference tables and sequences.",
            "Such a recovery can lose commits, and this command doesn't bring them back."
        })
final class CitusAcceptCommand extends CitusCommand.GroupCommand {

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Override
    protected void run(Formation formation, int group) {
        new RecoveryAcceptance(formation, group).run(confirmUnless(force));
    }
}
