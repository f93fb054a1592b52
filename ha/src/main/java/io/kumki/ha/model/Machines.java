package io.kumki.ha.model;

import io.kumki.dcs.cluster.MemberName;
import java.util.Set;

/**
 * What this member knows about the other members' machines.
 *
 * @param silent the members on which neither the agent's nor the server's port accepts connections
 * @param cutOff this primary has lost its standbys and etcd, so it may have a successor already
 */
public record Machines(Set<MemberName> silent, boolean cutOff) {

    public static final Machines ANSWERING = new Machines(Set.of(), false);

    public Machines {
        silent = Set.copyOf(silent);
    }
}
