package io.kumki.agent.host;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Returns a heap that a burst of requests has grown to the system. The Serial collector shrinks the
 * heap only in a full collection, and an idle agent may not need one for days.
 */
public final class HeapTrimmer {

    /** Less growth isn't worth the pause of a full collection. */
    static final long GROWTH_BYTES = 16 << 20;

    /** The heap must have stayed grown for this long, which also limits how often a pause comes. */
    static final Duration DELAY = Duration.ofMinutes(1);

    private final LongSupplier heapBytes;
    private final Runnable collect;
    private long trimmedBytes;
    private long smallAtNanos;

    public HeapTrimmer(long nowNanos) {
        this(Runtime.getRuntime()::totalMemory, System::gc, nowNanos);
    }

    HeapTrimmer(LongSupplier heapBytes, Runnable collect, long nowNanos) {
        this.heapBytes = heapBytes;
        this.collect = collect;
        this.trimmedBytes = heapBytes.getAsLong();
        this.smallAtNanos = nowNanos;
    }

    /** Called regularly, by one thread at a time. */
    public void trimIfGrown(long nowNanos) {
        if (heapBytes.getAsLong() - trimmedBytes < GROWTH_BYTES) {
            trimmedBytes = Math.min(trimmedBytes, heapBytes.getAsLong());
            smallAtNanos = nowNanos;
        } else if (nowNanos - smallAtNanos >= DELAY.toNanos()) {
            collect.run();
            trimmedBytes = heapBytes.getAsLong();
            smallAtNanos = nowNanos;
        }
    }
}
