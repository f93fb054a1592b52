package io.kumki.ctl.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;

/** The examples of the help texts and man pages, from {@code examples.txt}. */
public final class Examples {

    private static final List<String> FIRST_STEPS =
            List.of("kumkictl list", "kumkictl doctor", "kumkictl help switchover");

    private Examples() {}

    /** A command's examples include those of its subcommands. */
    public static List<String> of(CommandSpec command) {
        if (command.parent() == null) {
            return FIRST_STEPS;
        }
        try (InputStream file =
                Objects.requireNonNull(Examples.class.getResourceAsStream("examples.txt"))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> (line + " ").startsWith(command.qualifiedName() + " "))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** No line is wrapped, so each can be copied. */
    public static String section(Help help) {
        return "\nExamples:\n" + String.join("\n", of(help.commandSpec())).indent(2);
    }
}
