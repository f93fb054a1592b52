package io.kumki.agent.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class VertxClockTest {

    private final Vertx vertx = Vertx.vertx();
    private final AtomicLong bootNanos = new AtomicLong();
    private final LoopClock clock =
            new VertxClock(vertx, vertx.getOrCreateContext(), bootNanos::get);
    private final BlockingQueue<String> ran = new LinkedBlockingQueue<>();

    @AfterEach
    void close() {
        vertx.close();
    }

    @Test
    void onlyTheAlarmsThatEndedDuringASuspendRunAfterIt() throws InterruptedException {
        clock.alarm(Duration.ofHours(1), () -> ran.add("cancelled")).cancel();
        clock.alarm(Duration.ofHours(3), () -> ran.add("later"));
        clock.alarm(Duration.ofHours(1), () -> ran.add("due"));

        bootNanos.set(Duration.ofHours(2).toNanos());
        assertThat(ran.take()).isEqualTo("due");

        bootNanos.set(Duration.ofHours(3).toNanos());
        assertThat(ran.take()).isEqualTo("later");
    }

    @Test
    void aWaitDoesNotEndEarly() throws InterruptedException {
        clock.alarm(Duration.ofHours(1).plusNanos(1), () -> ran.add("almost due"));
        clock.alarm(Duration.ofHours(1), () -> ran.add("due"));

        bootNanos.set(Duration.ofHours(1).toNanos());

        assertThat(ran.take()).isEqualTo("due");
        assertThat(ran).isEmpty();
    }
}
