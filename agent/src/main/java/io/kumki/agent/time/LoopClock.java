package io.kumki.agent.time;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/** Time, as the loop sees it. Everything runs on the loop's one context. */
public interface LoopClock {

    /** Monotonic nanoseconds; differences only. */
    long nanos();

    /** Wall clock: for what people read or schedule. */
    Instant wall();

    /** Runs {@code task} once on the loop's context, not before {@code delay}. */
    Timer schedule(Duration delay, Runnable task);

    /**
     * Like {@link #schedule}, but also on time if the machine was suspended meanwhile. That wakes
     * an idle agent every second.
     */
    default Timer alarm(Duration delay, Runnable task) {
        return schedule(delay, task);
    }

    /** Runs {@code task} on the loop's context soon; from any thread. */
    void execute(Runnable task);

    /**
     * Begins {@code work} on the loop's context; from any thread. An exception that it throws fails
     * the future.
     */
    default <T> Future<T> onLoop(Supplier<Future<T>> work) {
        Promise<Void> entered = Promise.promise();
        Future<T> result = entered.future().compose(_ -> work.get());
        execute(entered::complete);
        return result;
    }

    /** A scheduled task. */
    interface Timer {
        /** No effect once it ran. */
        void cancel();
    }
}
