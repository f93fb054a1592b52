package io.kumki.agent.features.pooler;

import io.kumki.agent.time.LoopClock;
import java.time.Duration;
import java.util.Optional;

/** Lets a condition count only after it has lasted for some time. On the loop's context. */
final class Delay {

    private final Duration time;
    private final LoopClock clock;
    private final Runnable whenOver;
    private Optional<LoopClock.Timer> timer = Optional.empty();
    private boolean over;

    Delay(Duration time, LoopClock clock, Runnable whenOver) {
        this.time = time;
        this.clock = clock;
        this.whenOver = whenOver;
    }

    void observe(boolean condition) {
        if (!condition) {
            timer.ifPresent(LoopClock.Timer::cancel);
            timer = Optional.empty();
            over = false;
        } else if (timer.isEmpty()) {
            timer = Optional.of(clock.schedule(time, this::end));
        }
    }

    private void end() {
        over = true;
        whenOver.run();
    }

    boolean isOver() {
        return over;
    }
}
