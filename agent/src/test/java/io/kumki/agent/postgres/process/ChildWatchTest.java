package io.kumki.agent.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ChildWatchTest {

    @Test
    void reportsTheEndOfAProcessOnce() throws IOException, InterruptedException {
        Process child = new ProcessBuilder("sleep", "600").start();
        Semaphore reports = new Semaphore(0);
        ChildWatch watch = new ChildWatch();
        watch.listen(reports::release);
        watch.follow(child.pid());
        watch.follow(child.pid());
        assertThat(reports.tryAcquire(100, TimeUnit.MILLISECONDS)).isFalse();

        child.destroy();

        assertThat(reports.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
        assertThat(reports.tryAcquire(100, TimeUnit.MILLISECONDS)).isFalse();
    }

    @Test
    void reportsAProcessThatHasEndedAlready() throws IOException, InterruptedException {
        Process child = new ProcessBuilder("true").start();
        child.waitFor();
        Semaphore reports = new Semaphore(0);
        ChildWatch watch = new ChildWatch();
        watch.listen(reports::release);

        watch.follow(child.pid());

        assertThat(reports.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    }
}
