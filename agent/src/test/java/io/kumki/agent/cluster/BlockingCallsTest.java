package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The check of every test cluster can fail. */
class BlockingCallsTest {

    private static final String PROGRAM =
            """
            void main() throws Exception {
                Thread.sleep(1);
                Thread.currentThread().setName("vert.x-eventloop-thread-0");
                InetAddress.getByName("localhost");
                new CountDownLatch(0).await(200, TimeUnit.MILLISECONDS);
                new CountDownLatch(0).await(1, TimeUnit.SECONDS);
            }
            """;

    @Test
    void recordsALookupAndALongWaitOnTheEventLoopOnly(@TempDir Path directory) throws IOException {
        Path record = directory.resolve("calls");
        List<String> command =
                new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(List.of(BlockingCalls.options(record).split(" ", -1)));
        command.add(Files.writeString(directory.resolve("Main.java"), PROGRAM).toString());

        Tools.Result run = Tools.run(Duration.ofSeconds(60), command);

        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(BlockingCalls.in(record))
                .satisfiesExactly(
                        first -> assertThat(first).contains("InetAddress.getByName"),
                        second ->
                                assertThat(second).contains("CountDownLatch.await", "Main.java:6"));
    }
}
