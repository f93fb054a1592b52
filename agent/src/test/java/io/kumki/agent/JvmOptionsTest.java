package io.kumki.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a small program with the options of the agent's launcher. */
class JvmOptionsTest {

    private static final String WITH_ONE_CORE =
            """
            mkfifo "$1/pipe" && . ../packaging/lib/jvm-options &&
                exec "$2/bin/java" "${jvm_options[@]}" -XX:ActiveProcessorCount=1 -cp "$3" "$4" "$1/pipe"
            """;

    @Test
    void filesThatHangDoNotStopOtherVirtualThreads(@TempDir Path directory) throws Exception {
        Path classes =
                Path.of(getClass().getProtectionDomain().getCodeSource().getLocation().toURI());
        Process program =
                new ProcessBuilder(
                                "bash",
                                "-c",
                                WITH_ONE_CORE,
                                "bash",
                                directory.toString(),
                                System.getProperty("java.home"),
                                classes.toString(),
                                HangingReads.class.getName())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("output").toFile())
                        .start();
        try {
            long limit = TimeLimit.scaled(Duration.ofSeconds(20)).toSeconds();
            assertThat(program.waitFor(limit, TimeUnit.SECONDS))
                    .as("every virtual thread got its turn")
                    .isTrue();
            assertThat(program.exitValue())
                    .as(Files.readString(directory.resolve("output")))
                    .isZero();
        } finally {
            program.destroyForcibly();
        }
    }

    /** Ends once all its threads have run. A pipe without a writer stands in for a sick disk. */
    static final class HangingReads {

        private static final int READERS = 16;

        private HangingReads() {}

        public static void main(String[] arguments) throws InterruptedException {
            CountDownLatch started = new CountDownLatch(READERS);
            for (int reader = 0; reader < READERS; reader++) {
                Thread.startVirtualThread(() -> {
                    started.countDown();
                    read(Path.of(arguments[0]));
                });
            }
            started.await();
        }

        private static void read(Path pipe) {
            try {
                Files.readString(pipe);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
