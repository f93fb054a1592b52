package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Allows the image's output plugins for logical slots. Since 14.24, 15.19, 16.15, 17.11 and 18.6,
 * PostgreSQL loads only the listed ones.
 */
final class OutputPlugins {

    private static final String PARAMETER = "output_plugin_libraries";

    /** Citus is its own plugin when it splits a shard. */
    private static final List<String> OF_PACKAGES = List.of("decoderbufs", "wal2json", "citus");

    private OutputPlugins() {}

    static void apply(Draft draft, Container container, Parameters parameters) throws IOException {
        Path programs = Path.of(MajorChoice.programs(draft));
        List<String> installed =
                OF_PACKAGES.stream()
                        .filter(name ->
                                Files.exists(programs.resolveSibling("lib/" + name + ".so")))
                        .toList();
        if (installed.isEmpty()) {
            return;
        }
        for (int major : new MajorChoice(draft).inUse()) {
            if (!hasParameter(container, major)) {
                return;
            }
        }
        parameters.suggest(
                PARAMETER,
                new Sourced(
                        Stream.concat(Stream.of("pgoutput", "test_decoding"), installed.stream())
                                .collect(Collectors.joining(", ")),
                        "the image's output plugins"));
    }

    private static boolean hasParameter(Container container, int major) throws IOException {
        Path sample = container.file("/usr/share/postgresql/" + major + "/postgresql.conf.sample");
        return Files.exists(sample)
                && Files.readString(sample, StandardCharsets.ISO_8859_1).contains(PARAMETER);
    }
}
