package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunQueueTest {

    @Test
    void onlyRunnableProcessesCountAndOnlyForAWhile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("loadavg");
        AtomicLong nanos = new AtomicLong();
        RunQueue queue = new RunQueue(file, 4, nanos::get);

        Files.writeString(file, "900.00 500.12 80.03 200/1500 4711\n");
        queue.look();
        assertThat(queue.isLong()).isFalse();

        Files.writeString(file, "0.20 0.18 0.12 201/1500 4711\n");
        queue.look();
        nanos.set(Duration.ofSeconds(14).toNanos());
        assertThat(queue.isLong()).isTrue();

        nanos.set(Duration.ofSeconds(15).toNanos());
        assertThat(queue.isLong()).isFalse();
    }
}
