package io.kumki.agent.api;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one read at a time, so that many clients can't fill the memory with copies of one answer.
 * Callers that arrive during a read share the next one, and so see all earlier writes. If the
 * running read fails, they share its failure instead of waiting twice. Used on one context.
 */
final class SharedRead<T> {
    private final Supplier<Future<T>> source;
    private boolean running;
    private @Nullable Promise<T> next;

    SharedRead(Supplier<Future<T>> source) {
        this.source = source;
    }

    Future<T> read() {
        if (!running) {
            Future<T> answer = source.get();
            running = true;
            return answer.andThen(result -> ended(result.cause()));
        }
        if (next == null) {
            next = Promise.promise();
        }
        return next.future();
    }

    private void ended(@Nullable Throwable failure) {
        Promise<T> waiting = next;
        next = null;
        running = false;
        if (waiting == null) {
            return;
        }
        if (failure == null) {
            read().onComplete(waiting);
        } else {
            waiting.fail(failure);
        }
    }
}
