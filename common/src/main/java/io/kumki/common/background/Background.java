package io.kumki.common.background;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs blocking work on a new thread. No method throws, and every future completes, even after an
 * {@link Error} or if the thread can't start. So a caller that waits for one run before it starts
 * the next is never stuck. Thread-safe.
 *
 * @param threads starts a thread for each task
 */
public record Background(Executor threads) {

    /** Work without a result. */
    @FunctionalInterface
    public interface Work {
        void run() throws Exception;
    }

    /** For work that waits for the network or for a program. */
    public static Background virtual(String name) {
        return new Background(task -> Thread.ofVirtual().name(name).start(task));
    }

    /**
     * For work on files, or with name lookups. On a virtual thread it would block a carrier, which
     * a promotion may need.
     */
    public static Background platform(String name) {
        return new Background(task -> Thread.ofPlatform().daemon().name(name).start(task));
    }

    /** The future completes on the work's thread, or at once if that can't start. */
    public <T> Future<T> call(Callable<T> work) {
        return call(work, Runnable::run);
    }

    /** The future completes through {@code completer}, such as the loop's context. */
    public <T> Future<T> call(Callable<T> work, Executor completer) {
        Promise<T> result = Promise.promise();
        // a virtual thread is queued before its carrier starts, so it may run although its start
        // has failed
        AtomicBoolean claimed = new AtomicBoolean();
        try {
            threads.execute(() -> {
                if (!claimed.getAndSet(true)) {
                    completer.execute(perform(work, result));
                }
            });
        } catch (RuntimeException | Error cannotStart) {
            if (!claimed.getAndSet(true)) {
                completer.execute(() -> result.fail(cannotStart));
            }
        }
        return result.future();
    }

    /** Like {@link #call(Callable)}. */
    public Future<Void> run(Work work) {
        return run(work, Runnable::run);
    }

    /** Like {@link #call(Callable, Executor)}. */
    public Future<Void> run(Work work, Executor completer) {
        return call(
                        () -> {
                            work.run();
                            return true;
                        },
                        completer)
                .mapEmpty();
    }

    /** Returns the step that reports the outcome. */
    private static <T> Runnable perform(Callable<T> work, Promise<T> result) {
        try {
            T value = work.call();
            return () -> result.complete(value);
        } catch (Exception | Error failure) {
            return () -> result.fail(failure);
        }
    }
}
