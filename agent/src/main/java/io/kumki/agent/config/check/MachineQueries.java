package io.kumki.agent.config.check;

import io.kumki.config.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** What {@code --validate-config} asks of the machine beyond files. Calls block. */
interface MachineQueries {

    /** Whether something accepts a TCP connection there. */
    boolean answers(HostPort address);

    /** The start of what the program prints; empty if it fails. */
    Optional<String> output(Path program, String... arguments);

    /** Where programs are searched. */
    String searchPath();

    /** The machine we run on. */
    static MachineQueries real(String searchPath) {
        return new MachineQueries() {
            private static final Duration CONNECT = Duration.ofSeconds(2);
            private static final Duration RUN = Duration.ofSeconds(10);

            @Override
            public boolean answers(HostPort address) {
                return address.answers(CONNECT);
            }

            @Override
            public Optional<String> output(Path program, String... arguments) {
                List<String> command = new ArrayList<>(List.of(arguments));
                command.addFirst(program.toString());
                try {
                    // a warning of the loader or of a wrapper script must not be parsed
                    Process process =
                            new ProcessBuilder(command)
                                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                                    .start();
                    process.getOutputStream().close();
                    if (!process.waitFor(RUN.toMillis(), TimeUnit.MILLISECONDS)) {
                        process.destroyForcibly();
                        return Optional.empty();
                    }
                    byte[] output = process.getInputStream().readNBytes(1000);
                    return process.exitValue() == 0
                            ? Optional.of(new String(output, StandardCharsets.UTF_8).strip())
                            : Optional.empty();
                } catch (IOException e) {
                    return Optional.empty(); // a program that can't be run is reported as missing
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return Optional.empty();
                }
            }

            @Override
            public String searchPath() {
                return searchPath;
            }
        };
    }
}
