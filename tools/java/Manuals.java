import io.kumki.ctl.command.Commands;
import io.kumki.ctl.command.Examples;
import io.kumki.ctl.session.Kumkictl;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Writes the man pages and the bash completion: {@code kumki --help | java Manuals.java SHARE
 * VERSION}. Those of kumkictl come from its picocli model, so they say what {@code --help} says.
 */
public final class Manuals {

    private static final String FOOTER =
            """
            .SH FILES
            .TP
            .I /etc/kumki/kumki.yml
            The configuration of this node.
            .TP
            .I /usr/share/doc/kumki/README.md
            The first page of the manual.
            .SH SEE ALSO
            .BR kumki (1),
            .BR kumkictl (1)
            """;

    private final Path share;
    private final String version;

    private Manuals(Path share, String version) {
        this.share = share;
        this.version = version;
    }

    public static void main(String[] arguments) throws IOException {
        Manuals manuals = new Manuals(Path.of(arguments[0]), arguments[1]);
        // No command runs, so none needs its surroundings.
        CommandLine ctl = new CommandLine(new Kumkictl(null));
        Commands.all().forEach((name, command) -> ctl.addSubcommand(name, command.get()));
        ctl.setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF));
        manuals.write("bash-completion/completions/kumkictl", AutoComplete.bash("kumkictl", ctl));
        manuals.command(ctl);
        manuals.agent(new String(System.in.readAllBytes(), StandardCharsets.UTF_8));
    }

    private void agent(String help) throws IOException {
        page(
                "kumki",
                "high-availability agent for a PostgreSQL server",
                ".SH SYNOPSIS\n.nf\n"
                        + text(help)
                        + ".fi\n.SH SIGNALS\n"
                        + item("SIGHUP", "Read the configuration again.")
                        + item(
                                "SIGTERM, SIGINT",
                                "Stop PostgreSQL, hand over the leadership and exit."
                                        + " In maintenance mode, PostgreSQL keeps running."));
    }

    private void command(CommandLine command) throws IOException {
        var spec = command.getCommandSpec();
        StringBuilder body = new StringBuilder(".SH SYNOPSIS\n");
        body.append(text(command.getHelp().synopsis(0).replaceAll("\\s+", " ")));
        body.append(".SH DESCRIPTION\n").append(text(joined(spec.usageMessage().description())));
        body.append(arguments("ARGUMENTS", spec.positionalParameters()));
        body.append(arguments("OPTIONS", spec.options()));
        if (!command.getSubcommands().isEmpty()) {
            body.append(".SH COMMANDS\n");
        }
        for (CommandLine subcommand : command.getSubcommands().values()) {
            String name = subcommand.getCommandSpec().qualifiedName("-");
            body.append(item(name + "(1)", summary(subcommand)));
            command(subcommand);
        }
        body.append(".SH EXAMPLES\n.nf\n")
                .append(text(String.join("\n", Examples.of(spec))))
                .append(".fi\n");
        page(spec.qualifiedName("-"), summary(command), body.toString());
    }

    private static String summary(CommandLine command) {
        return joined(command.getCommandSpec().usageMessage().description()[0]);
    }

    private static String arguments(String heading, List<? extends ArgSpec> arguments) {
        List<String> items =
                arguments.stream()
                        .filter(argument -> !argument.hidden())
                        .map(argument -> item(label(argument), joined(argument.description())))
                        .toList();
        return items.isEmpty() ? "" : ".SH " + heading + "\n" + String.join("", items);
    }

    private static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            String value = option.arity().max() > 0 ? " " + option.paramLabel() : "";
            return String.join(", ", option.names()) + value;
        }
        return argument.paramLabel();
    }

    private static String joined(String... lines) {
        return String.join("\n", lines).replace("%n", "\n").replace("%%", "%");
    }

    private static String item(String label, String description) {
        return ".TP\n.B\n" + text(label) + text(description);
    }

    /** Escapes text for roff, which reads a line that begins with a dot or quote as a request. */
    private static String text(String plain) {
        String escaped = plain.strip().replace("\\", "\\e").replace("-", "\\-");
        return escaped.replace("'", "\\(aq").replaceAll("(?m)^(?=[.])", "\\\\&") + "\n";
    }

    private void page(String name, String summary, String body) throws IOException {
        String title = ".TH %S 1 \"\" \"Kumki %s\" \"Kumki Manual\"\n".formatted(name, version);
        String head = title + ".nh\n.ad l\n.SH NAME\n" + text(name + " - " + summary);
        write("man/man1/" + name + ".1", head + body + FOOTER);
    }

    private void write(String path, String content) throws IOException {
        Path file = share.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }
}
