package io.kumki.ctl.command.base;

import io.kumki.ctl.output.OutputFormat;
import picocli.CommandLine.Option;

/** The option that chooses the form of a command's output. */
public final class FormatOption {

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "${COMPLETION-CANDIDATES}")
    private OutputFormat format = OutputFormat.pretty;

    public OutputFormat chosen() {
        return format;
    }
}
