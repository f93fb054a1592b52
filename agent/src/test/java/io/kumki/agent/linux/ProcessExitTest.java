package io.kumki.agent.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ProcessExitTest {

    /** It never reaps its child, like the first process of some containers. */
    private Process parent;

    private ProcessHandle child;

    @BeforeEach
    void start() throws IOException {
        parent = new ProcessBuilder("sh", "-c", "sleep 60 & echo $!; exec sleep 60").start();
        String pid = parent.inputReader(StandardCharsets.US_ASCII).readLine();
        child = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    @AfterEach
    void end() {
        child.destroyForcibly();
        parent.destroyForcibly();
    }

    @Test
    void theWaitLastsUntilTheProcessEndsOrTheThreadIsInterrupted() throws Exception {
        try (ProcessExit exit = ProcessExit.of(child.pid())) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(exit::await).isInstanceOf(InterruptedException.class);

            child.destroyForcibly();
            exit.await();

            assertThat(parent.isAlive()).isTrue();
        }
    }

    @Test
    void aProcessThatIsGoneIsRefused() throws Exception {
        parent.destroyForcibly().waitFor();

        assertThatThrownBy(() -> ProcessExit.of(parent.pid()))
                .isInstanceOf(SystemCallException.class)
                .hasMessageStartingWith("pidfd_open " + parent.pid());
    }
}
