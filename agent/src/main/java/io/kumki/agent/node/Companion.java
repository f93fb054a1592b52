package io.kumki.agent.node;

import io.kumki.ha.model.Situation;

/** Work that accompanies the loop without taking part in its decisions. */
@FunctionalInterface
public interface Companion {

    /**
     * Called on the loop's context after each turn. It must not block: the next turn waits for it.
     */
    void afterTurn(Situation s);
}
