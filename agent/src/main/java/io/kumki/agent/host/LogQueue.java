package io.kumki.agent.host;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.logging.ErrorManager;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;

/**
 * Writes the log on a thread of its own, so that a volume or a pipe that hangs stops nothing else.
 * Records that don't fit into the queue are counted and dropped.
 */
final class LogQueue extends Handler {

    /** While the log works, a record is written before the step that it announces. */
    private static final Duration WRITE_WAIT = Duration.ofMillis(20);

    /** For opening the log, and for the last records. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

    private record Waiting(LogRecord entry, CountDownLatch written) {}

    /** Wakes the writer after {@link #close}. */
    private static final Waiting END =
            new Waiting(new LogRecord(Level.OFF, ""), new CountDownLatch(0));

    private final BlockingQueue<Waiting> queue;
    private final CompletableFuture<Boolean> openedInTime = new CompletableFuture<>();
    private final AtomicInteger unwritten = new AtomicInteger();
    private final AtomicLong dropped = new AtomicLong();
    private final Thread writer;
    private volatile Optional<Handler> target = Optional.empty();
    private volatile boolean closed;

    private LogQueue(Callable<Handler> open, Supplier<Handler> console, int size) {
        this.queue = new LinkedBlockingQueue<>(size);
        this.writer = Thread.ofPlatform().daemon().name("log").unstarted(() -> run(open, console));
    }

    /**
     * A log that doesn't respond gets its records once it does.
     *
     * @param console takes the records if {@code open} hangs first and then fails
     * @throws IOException if {@code open} fails at once
     */
    static LogQueue start(Callable<Handler> open, Supplier<Handler> console, int size)
            throws IOException {
        LogQueue log = new LogQueue(open, console, size);
        log.writer.start();
        try {
            log.openedInTime
                    .completeOnTimeout(false, LONGEST_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            return log;
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
    }

    /** The records that were dropped here, or that the file couldn't take. */
    long lost() {
        return dropped.get() + (target.orElse(null) instanceof LogFile file ? file.lost() : 0);
    }

    @Override
    public void publish(LogRecord entry) {
        Waiting waiting = new Waiting(entry, new CountDownLatch(1));
        boolean works = unwritten.getAndIncrement() == 0;
        if (!queue.offer(waiting)) {
            unwritten.decrementAndGet();
            dropped.incrementAndGet();
        } else if (works) {
            try {
                var _ = waiting.written().await(WRITE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run(Callable<Handler> open, Supplier<Handler> console) {
        Handler out;
        try {
            out = open.call();
        } catch (Exception e) {
            if (openedInTime.completeExceptionally(e)) {
                return;
            }
            out = console.get();
            out.publish(
                    new LogRecord(
                            Level.SEVERE,
                            "can't open the log, so its records go to standard error until the next reload: "
                                    + e.getMessage()));
        }
        target = Optional.of(out);
        openedInTime.complete(true);
        try {
            long reported = 0;
            while (!closed || !queue.isEmpty()) {
                write(out, queue.take());
                long now = dropped.get();
                if (now > reported && queue.isEmpty()) {
                    out.publish(
                            new LogRecord(
                                    Level.WARNING,
                                    "the log didn't respond, so records were dropped: "
                                            + (now - reported)));
                    reported = now;
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            out.close();
        }
    }

    private void write(Handler out, Waiting next) {
        try {
            if (!next.equals(END)) {
                out.publish(next.entry());
            }
        } catch (RuntimeException e) {
            reportError("can't write a record", e, ErrorManager.WRITE_FAILURE);
        } finally {
            unwritten.decrementAndGet();
            next.written().countDown();
        }
    }

    @Override
    public void flush() {
        // the writer holds nothing back
    }

    /** The JVM calls this when it ends. An interrupt would close the file under the writer. */
    @Override
    public void close() {
        closed = true;
        queue.offer(END);
        try {
            writer.join(LONGEST_WAIT);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
