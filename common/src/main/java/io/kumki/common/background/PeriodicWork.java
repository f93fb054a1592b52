package io.kumki.common.background;

import io.kumki.common.background.Background.Work;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Work that repeats beside the loop. Its owner asks after each turn whether a run is due, so an
 * idle agent needs no timer for it.
 *
 * <p>Two runs never overlap, and each sees what the previous one wrote. A failure of any kind ends
 * only its own run, even a thread that can't start. It is logged once for as long as it stays the
 * same. Thread-safe.
 */
public final class PeriodicWork {

    private final Background background;
    private final Logger log;
    private final String failureMessage;
    private final LongSupplier nanoClock;

    private CountDownLatch ended = new CountDownLatch(0);
    private OptionalLong beganNanos = OptionalLong.empty();
    private Optional<String> lastFailure = Optional.empty();
    private @Nullable Work waiting;

    /**
     * @param failureMessage tells the operator what a failed run means
     */
    public PeriodicWork(Background background, Logger log, String failureMessage) {
        this(background, log, failureMessage, System::nanoTime);
    }

    PeriodicWork(Background background, Logger log, String failureMessage, LongSupplier nanoClock) {
        this.background = background;
        this.log = log;
        this.failureMessage = failureMessage;
        this.nanoClock = nanoClock;
    }

    /**
     * For work that waits for events, and so has a thread of its own. Repeats it on the calling
     * thread until that is interrupted.
     *
     * @param pause the time from a failed run to the next
     */
    public static void repeatHere(Logger log, String failureMessage, Duration pause, Work work) {
        PeriodicWork runs = new PeriodicWork(new Background(Runnable::run), log, failureMessage);
        Thread thread = Thread.currentThread();
        try {
            while (!thread.isInterrupted()) {
                runs.startSoon(() -> {
                    try {
                        work.run();
                    } catch (InterruptedException _) {
                        thread.interrupt();
                    }
                });
                if (runs.failed()) {
                    Thread.sleep(pause);
                }
            }
        } catch (InterruptedException _) {
            thread.interrupt();
        }
    }

    /** Whether no run is under way, and the last one began at least this long ago. */
    public synchronized boolean isDue(Duration interval) {
        return !isRunning() && (beganNanos.isEmpty() || beganAtLeast(interval));
    }

    /** Whether a run has been under way for at least this long. */
    public synchronized boolean hasRunFor(Duration time) {
        return isRunning() && beganAtLeast(time);
    }

    /** Whether the last run that has ended was a failure. */
    public synchronized boolean failed() {
        return lastFailure.isPresent();
    }

    /** The next run needn't wait for its interval. */
    public synchronized void makeDue() {
        if (!isRunning()) {
            beganNanos = OptionalLong.empty();
        }
    }

    /** Starts a run if one {@linkplain #isDue is due}, and returns whether it did. */
    public synchronized boolean startIfDue(Duration interval, Work work) {
        boolean due = isDue(interval);
        if (due) {
            ended = new CountDownLatch(1);
            beganNanos = OptionalLong.of(nanoClock.getAsLong());
            background.run(work).onComplete(result -> end(result.cause()));
        }
        return due;
    }

    /** Starts a run now, or after the one under way. Only the newest work waits. */
    public synchronized void startSoon(Work work) {
        if (!startIfDue(Duration.ZERO, work)) {
            waiting = work;
        }
    }

    /** Blocks until the run under way has ended, and returns false if the limit came first. */
    public boolean awaitEnd(Duration limit) throws InterruptedException {
        CountDownLatch run;
        synchronized (this) {
            run = ended;
        }
        return run.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    private boolean isRunning() {
        return ended.getCount() > 0;
    }

    private boolean beganAtLeast(Duration ago) {
        return nanoClock.getAsLong() - beganNanos.orElseThrow() >= ago.toNanos();
    }

    private void end(@Nullable Throwable failure) {
        boolean isNew;
        synchronized (this) {
            isNew = !lastFailure.equals(Optional.of(String.valueOf(failure)));
            lastFailure = Optional.ofNullable(failure).map(Throwable::toString);
        }
        try {
            // outside the lock, so that a log that hangs doesn't block the loop's next question
            if (failure != null && isNew) {
                report(failure);
            }
        } finally {
            startWaiting();
        }
    }

    private synchronized void startWaiting() {
        ended.countDown();
        Work next = waiting;
        waiting = null;
        if (next != null) {
            startSoon(next);
        }
    }

    /**
     * A checked exception is trouble outside. Anything else may be a defect, so it gets its stack
     * trace.
     */
    private void report(Throwable failure) {
        if (failure instanceof RuntimeException || failure instanceof Error) {
            log.atError().setCause(failure).log(failureMessage);
        } else {
            log.atWarn().addKeyValue("error", failure.toString()).log(failureMessage);
        }
    }
}
