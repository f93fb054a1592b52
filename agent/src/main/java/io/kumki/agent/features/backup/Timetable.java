package io.kumki.agent.features.backup;

import io.kumki.agent.features.backup.Attempt.Order;
import io.kumki.agent.features.backup.Attempt.Outcome;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides from the earlier attempts when the next one begins, and what it does. One thread only.
 */
final class Timetable {

    /** Between two reads of the repository, and the longest wait after a failure. */
    private static final Duration INTERVAL = Duration.ofMinutes(15);

    private static final Duration FIRST_RETRY = Duration.ofSeconds(10);

    /** The leader waits this long for a standby that streams but doesn't take a due backup. */
    private static final Duration STANDBY_LIMIT = Duration.ofHours(1);

    private Optional<String> error = Optional.empty();
    private boolean stanzaExists;
    private OptionalLong nextNanos = OptionalLong.empty();
    private OptionalLong takeOverNanos = OptionalLong.empty();
    private Duration retry = FIRST_RETRY;

    /** Empty if it is too early. */
    Optional<Order> next(Duty duty, long nowNanos) {
        if (nextNanos.isPresent() && nowNanos - nextNanos.getAsLong() < 0) {
            return Optional.empty();
        }
        boolean overdue = takeOverNanos.isPresent() && nowNanos - takeOverNanos.getAsLong() >= 0;
        return Optional.of(
                duty.takesBackups() || overdue ? new Order.TakeWhatIsDue() : new Order.OnlyWatch());
    }

    void ended(Outcome outcome, long nowNanos) {
        error = Optional.empty();
        switch (outcome) {
            case Outcome.NothingDue(), Outcome.Complete _ -> {
                reset();
                stanzaExists = true;
                nextNanos = OptionalLong.of(nowNanos + INTERVAL.toNanos());
            }
            case Outcome.Elsewhere() -> {
                takeOverNanos =
                        OptionalLong.of(takeOverNanos.orElse(nowNanos + STANDBY_LIMIT.toNanos()));
                retryLater(nowNanos);
            }
            case Outcome.Failed(String reason) -> {
                error = Optional.of(reason);
                stanzaExists = false;
                retryLater(nowNanos);
            }
            case Outcome.Cancelled() -> hurry();
        }
    }

    private void retryLater(long nowNanos) {
        nextNanos = OptionalLong.of(nowNanos + retry.toNanos());
        retry = Collections.min(List.of(retry.multipliedBy(2), INTERVAL));
    }

    /** Ends the current pause. */
    void hurry() {
        nextNanos = OptionalLong.empty();
        retry = FIRST_RETRY;
    }

    /** Forgets the earlier attempts. */
    void reset() {
        error = Optional.empty();
        stanzaExists = false;
        takeOverNanos = OptionalLong.empty();
        hurry();
    }

    /** The error of the last attempt. */
    Optional<String> error() {
        return error;
    }

    boolean stanzaExists() {
        return stanzaExists;
    }
}
