package io.kumki.agent.node;

import io.kumki.ha.model.Procedure;

/**
 * Gathers the local facts of a {@link Procedure}. After each turn, it runs its jobs and writes its
 * progress to etcd.
 */
public interface ProcedureDriver extends Companion {

    /**
     * The procedure with the facts of this moment. Called on the loop's context, and must not
     * block.
     */
    Procedure now();
}
