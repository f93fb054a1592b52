package io.kumki.agent.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.Deadline;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A shell stands in for the postmaster, and its child for a process of the server. */
@Tag("slow")
class StopProgressTest {

    @ParameterizedTest
    @CsvSource({"checkpointer, false", "logger, true", "logger-db: checkpointer, false"})
    void onlyRealWorkIsProgress(String title, boolean hangs) throws Exception {
        String writes = "while :; do printf %65536s >/dev/null; sleep 0.05; done";
        Process parent =
                new ProcessBuilder(
                                "bash",
                                "-c",
                                "bash -c '" + writes + "' 'postgres: " + title + "' & wait")
                        .start();
        try {
            StopProgress progress = StopProgress.ofShutdown(parent.pid(), Duration.ofMillis(1_200));
            Deadline watched = Deadline.in(Duration.ofSeconds(hangs ? 60 : 4));
            boolean seen = false;
            while (!seen && !watched.passed()) {
                watched.pause(Duration.ofMillis(50));
                seen = progress.hangs();
            }
            assertThat(seen).isEqualTo(hangs);
        } finally {
            parent.descendants().forEach(ProcessHandle::destroyForcibly);
            parent.destroyForcibly();
        }
    }
}
