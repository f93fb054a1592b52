package io.kumki.agent.postgres.health;

import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * One cause of a {@link Stall}, over consecutive checks. Its age grows only with a check that shows
 * it again. Thread-safe.
 */
final class Trouble {

    /**
     * A busy machine may miss some checks. After this time, the last result is too old to act on.
     */
    private static final Duration VALID = Duration.ofSeconds(5);

    private record Seen(Stall stall, long atNanos) {}

    private final LongSupplier clock;
    private Optional<Seen> last = Optional.empty();

    /**
     * @param clock monotonic nanoseconds
     */
    Trouble(LongSupplier clock) {
        this.clock = clock;
    }

    void seen(Stall.Cause cause, String text) {
        seen(cause, text, Duration.ZERO);
    }

    /**
     * @param expected how long the trouble may last on a healthy server; its age counts from then
     */
    synchronized void seen(Stall.Cause cause, String text, Duration expected) {
        long now = clock.getAsLong();
        Duration age =
                valid().map(before -> before.stall().age().plusNanos(now - before.atNanos()))
                        .orElse(expected.negated());
        last = Optional.of(new Seen(new Stall(cause, text, age), now));
    }

    synchronized void over() {
        last = Optional.empty();
    }

    synchronized Optional<Stall> current() {
        return valid().map(Seen::stall).filter(stall -> !stall.age().isNegative());
    }

    private Optional<Seen> valid() {
        return last.filter(seen -> clock.getAsLong() - seen.atNanos() < VALID.toNanos());
    }
}
