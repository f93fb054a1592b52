package io.kumki.ctl;

import io.kumki.ctl.command.Commands;
import io.kumki.ctl.command.Examples;
import io.kumki.ctl.command.Hints;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.session.Kumkictl;
import io.kumki.ctl.session.Surroundings;
import io.kumki.health.Finding;
import io.kumki.health.Readiness;
import java.io.PrintWriter;
import java.io.StringWriter;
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
        return parser(surroundings, arguments)
                .setOut(surroundings.console().writer())
                .setParameterExceptionHandler((failure, _) -> usage(failure))
                .setExecutionExceptionHandler((failure, _, _) -> failed(failure))
                .execute(arguments.toArray(String[]::new));
    }

    static CommandLine parser(Surroundings surroundings, List<String> arguments) {
        CommandLine line = new CommandLine(new Kumkictl(surroundings));
        Map<String, Supplier<Object>> commands = Commands.all();
        // reflection over all commands would take most of the start-up time, so only
        // the named one is loaded
        if (!arguments.contains("help") && arguments.stream().anyMatch(commands::containsKey)) {
            commands.keySet().retainAll(arguments);
        }
        commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
        line.registerConverter(RoleFilter.class, text -> choice(text, RoleFilter.values()));
        line.registerConverter(OutputFormat.class, text -> choice(text, OutputFormat.values()));
        line.registerConverter(Readiness.class, text -> choice(text, Readiness.values()));
        line.registerConverter(Finding.Check.class, text -> choice(text, Finding.Check.values()));
        line.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
        line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Commands::inGroups);
        addExamples(line);
        return line;
    }

    private static void addExamples(CommandLine command) {
        command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_FOOTER, Examples::section);
        command.getSubcommands().values().forEach(CommandRunner::addExamples);
    }

    private int usage(ParameterException thrown) {
        // picocli reads on after an unknown word, and may then complain about another command
        ParameterException failure = thrown;
        for (CommandLine line = thrown.getCommandLine(); line != null; line = line.getParent()) {
            if (!line.getUnmatchedArguments().isEmpty()) {
                failure = new UnmatchedArgumentException(line, line.getUnmatchedArguments());
            }
        }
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
        String path = command.getCommandSpec().qualifiedName();
        if (first.startsWith("-")) {
            return "No such option: "
                    + first
                    + Hints.after(
                            path,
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
                : "No such command '" + first + "'." + Hints.after(path, first, commands);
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
                                        + Hints.spelling(text, names)));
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
