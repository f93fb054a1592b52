package io.kumki.agent.features.health;

import io.kumki.common.background.Background;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Blocking work whose callers share one run and its result, so that many readers cost no more than
 * one. Thread-safe.
 */
final class SharedWork<T> {

    private final Callable<T> work;
    private final LongSupplier nanoClock;
    private @Nullable Future<T> newest;
    private Optional<T> result = Optional.empty();
    private long endedNanos;

    SharedWork(Callable<T> work, LongSupplier nanoClock) {
        this.work = work;
        this.nanoClock = nanoClock;
    }

    /** Starts a run, unless one is under way or has ended within this time. */
    synchronized Future<T> get(Duration maxAge) {
        if (newest == null || newest.isComplete() && !endedWithin(maxAge)) {
            newest = Background.virtual("health").call(this::run);
        }
        return newest;
    }

    synchronized Optional<T> last(Duration maxAge) {
        return result.filter(_ -> endedWithin(maxAge));
    }

    private boolean endedWithin(Duration time) {
        return nanoClock.getAsLong() - endedNanos < time.toNanos();
    }

    private T run() throws Exception {
        Optional<T> value = Optional.empty();
        try {
            value = Optional.of(work.call());
            return value.get();
        } finally {
            ended(value);
        }
    }

    private synchronized void ended(Optional<T> value) {
        result = value;
        endedNanos = nanoClock.getAsLong();
    }
}
