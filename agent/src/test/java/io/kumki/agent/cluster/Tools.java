package io.kumki.agent.cluster;

import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a command line tool to its end. */
final class Tools {

    private Tools() {}

    /**
     * @param output standard output and standard error together
     */
    record Result(int exitCode, String output) {}

    static Result run(Duration limit, List<String> command) {
        try {
            Path output = Files.createTempFile("program", ".out");
            Process process =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile())
                            .start();
            process.getOutputStream().close();
            Duration allowed = TimeLimit.scaled(limit);
            boolean ended = process.waitFor(allowed.toMillis(), TimeUnit.MILLISECONDS);
            String text = Files.readString(output);
            if (!ended) {
                process.destroyForcibly();
                throw new AssertionError(
                        "not within " + allowed.toSeconds() + " s: " + command + ": " + text);
            }
            Files.delete(output);
            return new Result(process.exitValue(), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    /** kumkictl, as an operator starts it. */
    static Result kumkictl(TestCluster cluster, Duration limit, String... arguments) {
        Path config = cluster.home().resolve("kumkictl.yml");
        try {
            Files.writeString(config, "scope: it\netcd3:\n  hosts: " + cluster.etcdHosts() + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return run(limit, with(with(Distribution.kumkictl(), "-c", config.toString()), arguments));
    }

    /** A command with more arguments. */
    static List<String> with(List<String> command, String... arguments) {
        return Stream.concat(command.stream(), Stream.of(arguments)).toList();
    }
}
