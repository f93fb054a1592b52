package io.kumki.ctl.session;

import io.kumki.ctl.console.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits for a condition, and shows on a terminal what is still missing. */
public final class Waiting {

    private static final Duration INTERVAL = Duration.ofMillis(500);

    private Waiting() {}

    /**
     * Checks at least once.
     *
     * @param obstacle says what is missing; empty once the condition holds
     * @return what was still missing at the limit
     */
    public static Optional<String> until(
            Session session, Duration limit, Supplier<Optional<String>> obstacle) {
        Instant end = session.clock().instant().plus(limit);
        try (Progress progress = session.console().progress("Waiting")) {
            // counting rounds keeps the limit even if the clock is set back
            for (long rounds = limit.dividedBy(INTERVAL); ; rounds--) {
                Optional<String> missing = obstacle.get();
                if (missing.isEmpty() || rounds <= 0 || session.clock().instant().isAfter(end)) {
                    return missing;
                }
                progress.update("Waiting: " + missing.get());
                session.sleep(INTERVAL);
            }
        }
    }
}
