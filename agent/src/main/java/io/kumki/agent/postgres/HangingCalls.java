package io.kumki.agent.postgres;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether one way of observing the server hangs, and when to try it again. A call that never
 * ends is forgiven once a later one has ended, so that it can't blind the agent for good.
 * Thread-safe.
 */
final class HangingCalls {

    private static final Logger LOG = LoggerFactory.getLogger(HangingCalls.class);

    /** With this many threads lost, no further one is risked. */
    static final int MOST_HANGING = 32;

    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

    private record Call(Thread thread, long beganNanos) {}

    private final Duration patience;
    private final LongSupplier clock;

    /** Oldest first. */
    private final List<Call> running = new ArrayList<>();

    /** The running calls that no later call has overtaken, oldest first. */
    private final List<Call> suspects = new ArrayList<>();

    private long lastTryNanos;
    private boolean reported;

    /**
     * @param patience a call that takes this long hangs
     * @param clock monotonic nanoseconds
     */
    HangingCalls(Duration patience, LongSupplier clock) {
        this.patience = patience;
        this.clock = clock;
    }

    /** Runs the call on this thread. */
    <T> T run(Callable<T> work) throws Exception {
        Call call = begin();
        try {
            return work.call();
        } finally {
            end(call);
        }
    }

    private synchronized Call begin() {
        Call call = new Call(Thread.currentThread(), clock.getAsLong());
        running.add(call);
        suspects.add(call);
        lastTryNanos = call.beganNanos();
        return call;
    }

    private synchronized void end(Call call) {
        running.remove(call);
        suspects.subList(0, suspects.indexOf(call) + 1).clear();
        reported &= !suspects.isEmpty();
    }

    /** The first yes after a no is logged, with the place where the call waits. */
    synchronized boolean hang() {
        boolean hang = !suspects.isEmpty() && isOverdue(suspects.getFirst()) || tooMany();
        if (hang && !reported) {
            reported = true;
            Call call = suspects.isEmpty() ? running.getFirst() : suspects.getFirst();
            LOG.atWarn()
                    .addKeyValue("waitsIn", place(call.thread()))
                    .log("a look at the local server doesn't end; check that its disk responds");
        }
        return hang;
    }

    /**
     * Whether the caller should make one more call although they hang. The pauses double, up to
     * five minutes.
     */
    synchronized boolean takeTry() {
        if (suspects.isEmpty() || tooMany()) {
            return false;
        }
        long now = clock.getAsLong();
        long pauseNanos =
                Math.clamp(
                        lastTryNanos - suspects.getFirst().beganNanos(),
                        patience.toNanos(),
                        LONGEST_PAUSE.toNanos());
        boolean due = now - lastTryNanos >= pauseNanos;
        if (due) {
            lastTryNanos = now;
        }
        return due;
    }

    private boolean tooMany() {
        return running.size() >= MOST_HANGING && isOverdue(running.get(MOST_HANGING - 1));
    }

    private boolean isOverdue(Call call) {
        return clock.getAsLong() - call.beganNanos() >= patience.toNanos();
    }

    /** The innermost of the agent's own methods. */
    private static String place(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("io.kumki."))
                .findFirst()
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .orElse("unknown");
    }
}
