package io.kumki.ha.model;

import java.util.Optional;

/**
 * This member's part in a cluster-wide operation in steps, such as a restore (ADR 19). An instance
 * is immutable, and holds the local facts of one moment. The progress is in etcd and on disk, so a
 * new agent can continue.
 */
public interface Procedure {

    /**
     * @param kind for messages, such as "restore"
     * @param waits the name of the rule that waits
     * @param refusesCommand the name of the rule that refuses an operator's command
     */
    record Names(String kind, String waits, String refusesCommand) {}

    Names names();

    /**
     * This member's next step, which must be safe to repeat. If it is empty, the later rules
     * decide.
     */
    Optional<Decision> step(Situation s);

    /** Why the later rules must not create a cluster now; empty if they may. */
    Optional<String> barsBootstrap(Situation s);

    /** Why a new copy must be a base backup of a member; empty if any replica method will do. */
    Optional<String> barsReplicaMethods(Situation s);

    /**
     * Whether a server in the data directory is the procedure's own, which must not be published as
     * running.
     */
    default boolean hidesServer() {
        return false;
    }
}
