package io.kumki.agent.time;

import io.kumki.dcs.cluster.Durations;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;

/**
 * The real clock, on one Vert.x context. The one place where the loop's time comes from. It counts
 * the time that the machine is suspended, because leases do.
 */
public final class VertxClock implements LoopClock {

    /** Timers don't run while the machine is suspended, so an alarm uses none that is longer. */
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private final Vertx vertx;
    private final Context context;
    private final LongSupplier bootNanos;

    public VertxClock(Vertx vertx, Context context) {
        this(vertx, context, BootTime::nanos);
    }

    VertxClock(Vertx vertx, Context context, LongSupplier bootNanos) {
        this.vertx = vertx;
        this.context = context;
        this.bootNanos = bootNanos;
    }

    @Override
    public long nanos() {
        return bootNanos.getAsLong();
    }

    @Override
    public Instant wall() {
        return Instant.now();
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return start(delay, delay, task);
    }

    @Override
    public Timer alarm(Duration delay, Runnable task) {
        return start(delay, LOOK_AGAIN, task);
    }

    private Timer start(Duration delay, Duration step, Runnable task) {
        Wait wait = new Wait(nanos() + delay.toNanos(), step, task);
        wait.next();
        return wait;
    }

    private final class Wait implements Timer {
        private final long until;
        private final Duration step;
        private final Runnable task;
        private volatile long id = -1; // no timer yet
        private volatile boolean cancelled;

        Wait(long until, Duration step, Runnable task) {
            this.until = until;
            this.step = step;
            this.task = task;
        }

        void next() {
            Duration left = Durations.shorter(Duration.ofNanos(until - nanos()), step);
            // Vert.x has no timer below a millisecond, and rounding down would fire too early
            long millis = Math.max(1, left.plusNanos(999_999).toMillis());
            id = vertx.setTimer(millis, _ -> context.runOnContext(_ -> look()));
        }

        private void look() {
            if (cancelled) {
                return;
            }
            if (until - nanos() <= 0) {
                task.run();
            } else {
                next();
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
            vertx.cancelTimer(id);
        }
    }

    @Override
    public void execute(Runnable task) {
        context.runOnContext(_ -> task.run());
    }
}
