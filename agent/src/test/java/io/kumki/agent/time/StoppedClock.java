package io.kumki.agent.time;

import java.time.Duration;
import java.time.Instant;

/** A clock that the test moves. It keeps only the task that was scheduled last. */
public final class StoppedClock implements LoopClock {
    public long nanos = 5;
    public Runnable due = () -> {};

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Instant wall() {
        return Instant.EPOCH;
    }

    @Override
    public LoopClock.Timer schedule(Duration delay, Runnable task) {
        due = task;
        return () -> {};
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }
}
