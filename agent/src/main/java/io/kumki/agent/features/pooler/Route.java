package io.kumki.agent.features.pooler;

import java.util.Optional;

/**
 * Where a port leads, and what is known about that server.
 *
 * @param target empty keeps the last one, and starts no PgBouncer
 * @param generation a change renews the pools. Each remembers whether its first server was
 *     read-only, and reports that to all later clients
 */
record Route(Optional<Target> target, State state, String generation) {

    enum State {
        SERVES,
        IN_DOUBT,
        /** The server's machine is silent, so logins to it hang. */
        LOST,
        /** The port closes, because clients try their next host only if they can't connect. */
        CUT_OFF
    }
}
