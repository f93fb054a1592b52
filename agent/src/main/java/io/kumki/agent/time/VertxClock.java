package io.kumki.agent.time;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * The real clock, on one Vert.x context. The one place where the loop's time comes from. It counts
 * the time that the machine is suspended, because leases do.
 */
public final class VertxClock implements LoopClock {

    /** Timers don't run while the machine is suspended, so no timer is longer than this. */
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private final Vertx vertx;
    private final Context context;
    private final LongSupplier bootNanos;

    /** The waits that are too long for a timer. One periodic timer checks them all. */
    private final Queue<Wait> distant = new ConcurrentLinkedQueue<>();

    public VertxClock(Vertx vertx, Context context) {
        this(vertx, context, BootTime::nanos);
    }

    VertxClock(Vertx vertx, Context context, LongSupplier bootNanos) {
        this.vertx = vertx;
        this.context = context;
        this.bootNanos = bootNanos;
        vertx.setPeriodic(LOOK_AGAIN.toMillis(), _ -> armNearWaits());
    }

    private void armNearWaits() {
        long now = nanos();
        for (Wait wait : distant.toArray(Wait[]::new)) {
            if (wait.until - now <= LOOK_AGAIN.toNanos() && distant.remove(wait)) {
                wait.next();
            }
        }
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
        Wait wait = new Wait(nanos() + delay.toNanos(), task);
        wait.next();
        return wait;
    }

    private final class Wait implements Timer {
        private final long until;
        private final Runnable task;
        private volatile long id = -1; // no timer yet
        private volatile boolean cancelled;

        Wait(long until, Runnable task) {
            this.until = until;
            this.task = task;
        }

        void next() {
            Duration left = Duration.ofNanos(until - nanos());
            if (left.compareTo(LOOK_AGAIN) > 0) {
                distant.add(this);
                return;
            }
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
            distant.remove(this);
            vertx.cancelTimer(id);
        }
    }

    @Override
    public void execute(Runnable task) {
        context.runOnContext(_ -> task.run());
    }
}
