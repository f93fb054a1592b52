package io.kumki.restapi.server;

import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.ListenerThread;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;

/**
 * Limits the requests that wait for etcd or PostgreSQL. Reads and changes are counted separately,
 * so anonymous readers can't block an operator.
 *
 * <p>Used on the listener's event loop.
 */
final class RequestLimiter {

    /** Reads are queued because a place is free within milliseconds, unless etcd is down. */
    private static final int MAX_QUEUED_READS = 200;

    private static final long MAX_WAIT_MILLIS = 5_000;

    private final Context context;
    private final Deque<Runnable> queue = new ArrayDeque<>();
    private final Map<Endpoint.Protection, Integer> inProgress =
            new EnumMap<>(Endpoint.Protection.class);

    RequestLimiter(Context context) {
        this.context = context;
    }

    /** Calls the endpoint if the limit allows it. Completes on the listener's event loop. */
    Future<Answer> call(Endpoint endpoint, Endpoint.Call call, int limit) {
        if (endpoint.load() == Endpoint.Load.MEMORY) {
            return onEventLoop(endpoint.handler().apply(call));
        }
        Endpoint.Protection kind = endpoint.protection();
        boolean read = kind == Endpoint.Protection.OPEN;
        if (inProgress.getOrDefault(kind, 0) >= limit) {
            return read && queue.size() < MAX_QUEUED_READS
                    ? enqueue(endpoint, call, limit)
                    : Future.succeededFuture(busy(limit));
        }
        inProgress.merge(kind, 1, Integer::sum);
        return onEventLoop(Future.succeededFuture(call).compose(endpoint.handler()))
                .onComplete(_ -> {
                    inProgress.merge(kind, -1, Integer::sum);
                    if (read && !queue.isEmpty()) {
                        queue.remove().run();
                    }
                });
    }

    private Future<Answer> enqueue(Endpoint endpoint, Endpoint.Call call, int limit) {
        Promise<Answer> answer = Promise.promise();
        Runnable retry = () -> call(endpoint, call, limit).onComplete(answer);
        queue.add(retry);
        Vertx vertx = context.owner();
        long timer =
                vertx.setTimer(
                        MAX_WAIT_MILLIS,
                        _ -> {
                            if (queue.remove(retry)) {
                                answer.complete(busy(limit));
                            }
                        });
        return answer.future().onComplete(_ -> vertx.cancelTimer(timer));
    }

    static Answer busy(int limit) {
        return Answer.text(
                503,
                "too many requests in progress ("
                        + limit
                        + " = restapi.request_queue_size + restapi.thread_pool_size);"
                        + " try again later");
    }

    /**
     * The agent's futures call their handlers on the agent's thread, even when already complete.
     */
    private Future<Answer> onEventLoop(Future<Answer> answer) {
        Promise<Answer> promise = Promise.promise();
        if (answer.isComplete()) {
            promise.complete(answer.result(), answer.cause());
        } else {
            answer.onComplete(result ->
                    ListenerThread.run(
                            context, () -> promise.complete(result.result(), result.cause())));
        }
        return promise.future();
    }
}
