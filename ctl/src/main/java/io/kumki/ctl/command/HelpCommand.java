package io.kumki.ctl.command;

import io.kumki.ctl.command.base.CtlCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints the same as {@code COMMAND --help}. */
@Command(name = "help", description = "Show a command's options and examples.")
final class HelpCommand extends CtlCommand {

    @Parameters(paramLabel = "COMMAND", description = "default: list all commands")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
        CommandLine command = rootCommand();
        for (String name : names) {
            CommandLine next = command.getSubcommands().get(name);
            if (next == null) {
                throw new UnmatchedArgumentException(command, List.of(name));
            }
            command = next;
        }
        print(command.getUsageMessage().stripTrailing());
        return DONE;
    }
}
