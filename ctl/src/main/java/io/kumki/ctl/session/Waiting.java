package io.kumki.ctl.session;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Waits for a condition, and shows on a terminal what is still missing. */
public final class Waiting {

    private static final Duration INTERVAL = Duration.ofMillis(500);

    private static final int MAX_UNANSWERED = 10;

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
            return poll(
                    session,
                    INTERVAL,
                    limit.dividedBy(INTERVAL) + 1,
                    () -> {
                        Optional<String> missing = obstacle.get();
                        missing.ifPresent(text -> progress.update("Waiting: " + text));
                        return missing;
                    },
                    missing -> missing.isEmpty() || session.clock().instant().isAfter(end));
        }
    }

    /**
     * Looks until {@code done} accepts what it sees, at most {@code rounds} times. Returns the last
     * result.
     */
    public static <T> T poll(
            Session session, Duration interval, long rounds, Supplier<T> look, Predicate<T> done) {
        T seen = look.get();
        for (long round = 1; round < rounds && !done.test(seen); round++) {
            session.sleep(interval);
            seen = look.get();
        }
        return seen;
    }

    /** Looks without a limit, for work that may take days. */
    public static <T> T poll(
            Session session, Duration interval, Supplier<T> look, Predicate<T> done) {
        return poll(session, interval, Long.MAX_VALUE, look, done);
    }

    /**
     * Repeats a question to a member that may be too busy to answer.
     *
     * @param giveUp makes the error from the reason of the last failure
     */
    public static <T> T forAnswer(
            Session session, Supplier<T> question, Function<String, CtlException> giveUp) {
        for (int attempt = 1; ; attempt++) {
            try {
                return question.get();
            } catch (CtlException e) {
                if (attempt == MAX_UNANSWERED) {
                    throw giveUp.apply(String.valueOf(e.getMessage()));
                }
                session.sleep(Duration.ofSeconds(1));
            }
        }
    }
}
