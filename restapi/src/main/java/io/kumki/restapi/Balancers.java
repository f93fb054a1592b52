package io.kumki.restapi;

import java.time.Duration;

/** The load balancers that let new connections wait while the leader answers them with 404. */
public interface Balancers {

    /**
     * One health check with the parameter {@code drain}.
     *
     * @param balancer its name, which no other balancer has; empty text if it gave none
     * @param drain how long a planned stop waits for its sessions
     * @param drained it has no session on this server, and opens none
     */
    record Check(String balancer, Duration drain, boolean drained) {}

    /**
     * Records a check. It answers from memory, on any thread.
     *
     * @param primary whether this member leads with a primary that can commit
     * @return whether the balancer may open new connections
     */
    boolean admit(Check check, boolean primary);
}
