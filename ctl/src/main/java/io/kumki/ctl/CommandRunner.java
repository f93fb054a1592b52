package io.kumki.ctl;

import io.kumki.ctl.command.Commands;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.session.Kumkictl;
import io.kumki.ctl.session.Surroundings;
import io.kumki.dcs.cluster.Spelling;
import io.kumki.health.Finding;
import io.kumki.health.Readiness;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Runs one command line; errors become texts and exit codes. */
public final class CommandRunner {

    private static final int ERROR = 1;
    private static final int USAGE = 2;

    private final Surroundings surroundings;

    public CommandRunner(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    /** 0: done; 1: {@code Error: …} or {@code Aborted!}; 2: the command line is wrong. */
    public int run(List<String> arguments) {
        CommandLine line = new CommandLine(new Kumkictl(surroundings));
        Map<String, Supplier<Object>> commands = Commands.all();
        // reflection over all commands would take most of the start-up time, so only
        // the named one is loaded
        commands.entrySet().stream()
                .filter(command -> arguments.contains(command.getKey()))
                .forEach(command -> line.addSubcommand(command.getKey(), command.getValue().get()));
        if (line.getSubcommands().isEmpty()) {
            commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
        }
        line.registerConverter(RoleFilter.class, text -> choice(text, RoleFilter.values()));
        line.registerConverter(OutputFormat.class, text -> choice(text, OutputFormat.values()));
        line.registerConverter(Readiness.class, text -> choice(text, Readiness.values()));
        line.registerConverter(Finding.Check.class, text -> choice(text, Finding.Check.values()));
        line.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
        line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Commands::inGroups);
        line.setOut(surroundings.console().writer());
        line.setParameterExceptionHandler((failure, _) -> usage(failure));
        line.setExecutionExceptionHandler((failure, _, _) -> failed(failure));
        return line.execute(arguments.toArray(String[]::new));
    }

    private int usage(ParameterException thrown) {
        // after an unknown command, picocli reads that command's options as global ones
        List<String> unknown = thrown.getCommandLine().getUnmatchedArguments();
        ParameterException failure =
                unknown.isEmpty()
                        ? thrown
                        : new UnmatchedArgumentException(thrown.getCommandLine(), unknown);
        CommandLine command = failure.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        Console console = surroundings.console();
        console.printError(
                "Usage: " + command.getHelp().synopsis(0).strip().replaceAll("\\s+", " "));
        console.printError("Try '" + name + " --help' for help.\n");
        console.printError("Error: " + text(failure));
        return USAGE;
    }

    private static String text(ParameterException failure) {
        if (!(failure instanceof UnmatchedArgumentException unmatched)) {
            return String.valueOf(failure.getMessage());
        }
        String first = unmatched.getUnmatched().getFirst();
        CommandLine command = failure.getCommandLine();
        if (first.startsWith("-")) {
            return "No such option: "
                    + first
                    + hint(
                            first.split("=", 2)[0],
                            command.getCommandSpec().optionsMap().keySet().stream()
                                    .filter(name -> name.startsWith("--"))
                                    .toList());
        }
        Set<String> commands =
                command.getParent() == null
                        ? Commands.all().keySet()
                        : command.getSubcommands().keySet();
        return commands.isEmpty()
                ? "Got unexpected extra argument (" + first + ")"
                : "No such command '" + first + "'." + hint(first, commands);
    }

    private static <T extends Enum<T>> T choice(String text, T[] values) {
        List<String> names = Stream.of(values).map(String::valueOf).toList();
        return Stream.of(values)
                .filter(value -> value.toString().equals(text) || value.name().equals(text))
                .findFirst()
                .orElseThrow(() ->
                        new CommandLine.TypeConversionException(
                                "'"
                                        + text
                                        + "' is not one of "
                                        + String.join(", ", names)
                                        + "."
                                        + hint(text, names)));
    }

    private static String hint(String word, Collection<String> known) {
        return Spelling.meant(word, known).map(meant -> " Did you mean " + meant + "?").orElse("");
    }

    private int failed(Exception failure) {
        Console console = surroundings.console();
        switch (failure) {
            case CtlException error -> console.printError("Error: " + error.getMessage());
            case AbortedException _ -> console.printError("Aborted!");
            case ParameterException wrong -> {
                return usage(wrong);
            }
            default -> {
                StringWriter trace = new StringWriter();
                failure.printStackTrace(new PrintWriter(trace));
                console.printError(trace.toString().stripTrailing());
            }
        }
        return ERROR;
    }
}
