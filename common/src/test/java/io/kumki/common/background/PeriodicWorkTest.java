package io.kumki.common.background;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class PeriodicWorkTest {

    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final Queue<SubstituteLoggingEvent> log = new ArrayDeque<>();
    private final List<String> ran = new ArrayList<>();
    private boolean threadsStart = true;
    private long nanos;

    private final PeriodicWork work =
            new PeriodicWork(
                    new Background(this::startThread),
                    new EventRecordingLogger(new SubstituteLogger("test", log, false), log),
                    "the check failed",
                    () -> nanos);

    @Test
    void aRunIsDueAtOnceAndThenAfterEachInterval() {
        assertThat(start("first")).isTrue();
        finishRun();

        nanos += INTERVAL.toNanos() - 1;
        assertThat(start("too early")).isFalse();
        nanos += 1;
        assertThat(start("second")).isTrue();
        finishRun();

        assertThat(ran).containsExactly("first", "second");
    }

    @Test
    void aRunThatHangsIsNeverOverlapped() throws InterruptedException {
        start("hangs");
        assertThat(work.hasRunFor(INTERVAL)).isFalse();

        nanos += INTERVAL.toNanos();
        work.makeDue();

        assertThat(start("overlaps")).isFalse();
        assertThat(work.hasRunFor(INTERVAL)).isTrue();
        assertThat(work.awaitEnd(Duration.ZERO)).isFalse();
        finishRun();
        assertThat(work.awaitEnd(Duration.ZERO)).isTrue();
        assertThat(work.hasRunFor(INTERVAL)).isFalse();
    }

    @Test
    void workOnItsOwnThreadOutlivesAnErrorAndEndsWithAnInterrupt() {
        PeriodicWork.repeatHere(
                new EventRecordingLogger(new SubstituteLogger("test", log, false), log),
                "the watch failed",
                Duration.ZERO,
                () -> {
                    ran.add("run");
                    if (ran.size() < 3) {
                        throw new OutOfMemoryError("unable to create native thread");
                    }
                    if (ran.size() == 4) {
                        throw new InterruptedException();
                    }
                });

        assertThat(Thread.interrupted()).isTrue();
        assertThat(ran).hasSize(4);
        assertThat(log)
                .extracting(SubstituteLoggingEvent::getMessage)
                .containsExactly("the watch failed");
    }

    @Test
    void makeDueSkipsTheInterval() {
        start("first");
        finishRun();

        work.makeDue();

        assertThat(start("second")).isTrue();
    }

    @Test
    void onlyTheNewestWorkWaitsForTheRunUnderWay() {
        List.of("first", "outdated", "newest").forEach(name -> work.startSoon(() -> ran.add(name)));

        assertThat(threads).hasSize(1);
        finishRun();
        finishRun();

        assertThat(ran).containsExactly("first", "newest");
        assertThat(threads).isEmpty();
    }

    @Test
    void aThreadThatCannotStartCostsOneRun() {
        threadsStart = false;
        start("lost");
        assertThat(work.failed()).isTrue();

        threadsStart = true;
        nanos += INTERVAL.toNanos();
        start("next");
        finishRun();

        assertThat(ran).containsExactly("next");
        assertThat(work.failed()).isFalse();
        assertThat(log).extracting(SubstituteLoggingEvent::getLevel).containsExactly(Level.ERROR);
    }

    @Test
    void anErrorInTheWorkCostsOneRun() {
        work.startSoon(() -> {
            throw new StackOverflowError();
        });
        work.startSoon(() -> ran.add("next"));

        finishRun();
        finishRun();

        assertThat(ran).containsExactly("next");
    }

    @Test
    void aFailureIsLoggedAgainOnlyIfItHasChangedOrEnded() {
        for (String outcome : List.of("refused", "refused", "full", "", "full")) {
            work.startSoon(() -> {
                if (!outcome.isEmpty()) {
                    throw new IOException(outcome);
                }
            });
            finishRun();
        }

        assertThat(log)
                .extracting(SubstituteLoggingEvent::getLevel)
                .containsExactly(Level.WARN, Level.WARN, Level.WARN);
    }

    private boolean start(String name) {
        return work.startIfDue(INTERVAL, () -> ran.add(name));
    }

    private void finishRun() {
        threads.remove().run();
    }

    private void startThread(Runnable task) {
        if (!threadsStart) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        threads.add(task);
    }
}
