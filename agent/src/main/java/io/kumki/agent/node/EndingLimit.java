package io.kumki.agent.node;

import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.concurrent.TimeoutException;

/**
 * Shortens the loop's waits for etcd once the agent is asked to end, including the wait that has
 * already begun. Supervisors kill an agent that takes long, and its server with it.
 */
final class EndingLimit {

    /** Longer than an election in etcd with its default settings. */
    private static final Duration LIMIT = Duration.ofMillis(2_500);

    private final LoopClock clock;
    private boolean ending;

    /** The loop waits for one call at a time. */
    private Runnable limitLastCall = () -> {};

    EndingLimit(LoopClock clock) {
        this.clock = clock;
    }

    void begin() {
        ending = true;
        limitLastCall.run();
    }

    <T> Future<T> on(Future<T> call) {
        Promise<T> answer = Promise.promise();
        call.onComplete(answer::tryComplete, answer::tryFail);
        limitLastCall =
                () ->
                        Within.limit(
                                        call,
                                        LIMIT,
                                        clock,
                                        () ->
                                                new TimeoutException(
                                                        "no answer in "
                                                                + LIMIT.toMillis()
                                                                + " ms, and the agent is ending"))
                                .onFailure(answer::tryFail);
        if (ending) {
            limitLastCall.run();
        }
        return answer.future();
    }
}
