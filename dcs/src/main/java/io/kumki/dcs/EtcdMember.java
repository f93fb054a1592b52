package io.kumki.dcs;

import java.util.List;

/**
 * A server in etcd's member list. It is one entry, however many addresses it has.
 *
 * @param name empty if it was added, but has never started
 * @param hosts of its client and peer URLs, as they are written
 */
public record EtcdMember(String name, List<String> hosts, State state) {

    public EtcdMember {
        hosts = List.copyOf(hosts);
    }

    /** What it adds to etcd's majority. */
    public enum State {
        ANSWERS,
        SILENT,
        /** The server has a vote, but this client has no address for it, or uses a proxy. */
        UNCHECKED,
        /** It has no vote. */
        LEARNER
    }

    /** The key that {@code etcd_sites} should have for it. */
    public String label() {
        return name.isEmpty() && !hosts.isEmpty() ? hosts.getFirst() : name;
    }
}
