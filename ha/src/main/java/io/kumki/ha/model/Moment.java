package io.kumki.ha.model;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.WaitLimit;
import java.time.Duration;
import java.util.Optional;

/** Whether a planned change should stop the local server now. */
public sealed interface Moment {

    /** A transaction of this age probably won't end while the poolers hold their clients. */
    Duration LONG_TRANSACTION = Duration.ofSeconds(1);

    /** How often a change that waits looks again. */
    Duration LOOK_AGAIN = Duration.ofMillis(200);

    /** Nothing is in the way, or the wait is over. */
    record Now() implements Moment {}

    record Later(String why) implements Moment {}

    /** The wait is over, and the operator chose to give up. */
    record Never(String why) implements Moment {}

    /** For a change that waits only for transactions. */
    static Moment of(Situation s, WaitLimit limit, long sinceNanos) {
        Duration waited = s.since(sinceNanos);
        return of(longTransaction(s, limit, waited), limit, waited);
    }

    static Moment of(Optional<String> obstacle, WaitLimit limit, Duration waited) {
        if (obstacle.isEmpty()) {
            return new Now();
        }
        long seconds = limit.time().toSeconds();
        if (waited.compareTo(limit.time()) < 0) {
            return new Later(obstacle.get() + "; waiting for up to " + seconds + " s");
        }
        return limit.givesUp()
                ? new Never("gave up after " + seconds + " s, because " + obstacle.get())
                : new Now();
    }

    /** A transaction from before the wait counts at any age, because it may turn out to be long. */
    static Optional<String> longTransaction(Situation s, WaitLimit limit, Duration waited) {
        // the age was read a moment ago, so half of the wait is enough
        Duration counts =
                limit.time().isZero()
                        ? LONG_TRANSACTION
                        : Durations.shorter(waited.dividedBy(2), LONG_TRANSACTION);
        return s.server()
                .answer()
                .flatMap(answer -> answer.info().oldestTransaction())
                .filter(age -> age.compareTo(counts) >= 0)
                .map(age ->
                        "a transaction on "
                                + s.me()
                                + (age.toSeconds() == 0
                                        ? " is still open"
                                        : " has been open for " + age.toSeconds() + " s"));
    }
}
