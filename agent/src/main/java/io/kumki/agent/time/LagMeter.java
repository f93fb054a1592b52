package io.kumki.agent.time;

import java.time.Duration;
import java.util.function.LongConsumer;

/** Measures how late the loop's thread runs what is due: whatever blocks it shows here. */
public final class LagMeter {

    /** Each sample wakes an idle agent. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final LoopClock clock;
    private final LongConsumer lag;
    private boolean ended;

    private LagMeter(LoopClock clock, LongConsumer lag) {
        this.clock = clock;
        this.lag = lag;
    }

    /**
     * @param lag receives the nanoseconds of each sample
     */
    public static LagMeter start(LoopClock clock, LongConsumer lag) {
        LagMeter meter = new LagMeter(clock, lag);
        meter.next();
        return meter;
    }

    private void next() {
        long due = clock.nanos() + INTERVAL.toNanos();
        clock.schedule(
                INTERVAL,
                () -> {
                    if (!ended) {
                        lag.accept(clock.nanos() - due);
                        next();
                    }
                });
    }

    public void end() {
        ended = true;
    }
}
