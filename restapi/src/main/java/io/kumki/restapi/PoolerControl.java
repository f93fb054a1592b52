package io.kumki.restapi;

import io.vertx.core.Future;
import java.util.Optional;

/** What the API asks of the member's pooler. Calls and completions may happen on any thread. */
public interface PoolerControl {

    enum Reconnect {
        DONE,
        OFF,
        DOWN
    }

    /** As of the last {@link #refresh}. Empty without a pooler. */
    Optional<PoolerStatus> status();

    /** Counts again, unless that was done a moment ago. Never fails. */
    Future<Void> refresh();

    /**
     * Holds the clients until a member serves as the primary.
     *
     * @return the transactions that were still open after {@code pgbouncer.drain_timeout}
     */
    Future<Integer> hold();

    /** Closes each server connection as soon as it is idle. The clients stay connected. */
    Future<Reconnect> reconnect();

    /**
     * The timeline, as soon as this member leads, takes writes and admits clients. Empty after a
     * second.
     */
    Future<Optional<Integer>> awaitServing();
}
