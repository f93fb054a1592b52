package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.time.Deadline;
import io.kumki.dcs.TimeLimit;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** Waits until something has come true; says what was seen instead. */
public final class Poll {

    private static final Duration LIMIT = Duration.ofSeconds(40);

    private Poll() {}

    public static <T> T until(String what, Callable<T> look, Predicate<T> wanted) throws Exception {
        Duration limit = TimeLimit.scaled(LIMIT);
        Deadline deadline = Deadline.in(limit);
        T seen = look.call();
        while (!wanted.test(seen)) {
            if (deadline.passed()) {
                throw new AssertionError(
                        "not within " + limit.toSeconds() + " s: " + what + "; seen: " + seen);
            }
            deadline.pause(Duration.ofMillis(50));
            seen = look.call();
        }
        return seen;
    }
}
