package io.kumki.ha.model;

import io.kumki.dcs.cluster.MemberName;
import java.util.Set;

/**
 * What this member knows about the other members' machines, from its probes and its lease guard.
 *
 * @param silent the members on which neither the agent's nor the server's port accepts connections
 */
public record Machines(Set<MemberName> silent, ShortLease shortLease) {

    public static final Machines ANSWERING = new Machines(Set.of(), ShortLease.NONE);

    public Machines {
        silent = Set.copyOf(silent);
    }

    /** Whether this primary has lost its standbys, and is held because it may have a successor. */
    public boolean cutOff() {
        return shortLease.held();
    }
}
