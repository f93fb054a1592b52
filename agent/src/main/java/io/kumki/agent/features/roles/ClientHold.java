package io.kumki.agent.features.roles;

import io.vertx.core.Future;

/**
 * Lets a procedure hold the clients of this member's pooler or balancers while no server runs. Call
 * it on the loop's context. Both methods are idempotent and cheap, so they may be called in every
 * turn.
 */
public interface ClientHold {

    /**
     * Begins the hold {@code id}, or renews it for a limited time. A pooler's hold outlives the
     * agent. Neither a change of the primary nor the release of another hold ends it.
     *
     * @return completes when the clients' running work has ended, or its time is over. It never
     *     fails.
     */
    Future<Void> keepHeld(String id);

    /** Ends the hold {@code id}, if there is one. The clients continue once a primary is known. */
    void release(String id);

    /** Holds the clients of both, side by side. */
    static ClientHold both(ClientHold first, ClientHold second) {
        return new ClientHold() {
            @Override
            public Future<Void> keepHeld(String id) {
                return Future.join(first.keepHeld(id), second.keepHeld(id)).mapEmpty();
            }

            @Override
            public void release(String id) {
                first.release(id);
                second.release(id);
            }
        };
    }
}
