package io.kumki.dcs;

import java.util.List;
import java.util.Optional;

/**
 * A server in etcd's member list. It is one entry, however many addresses it has.
 *
 * @param name empty if it was added, but has never started
 * @param hosts of its client and peer URLs, as they are written
 * @param cutFrom the names of the voters to which it has no connection; empty if that is unknown
 */
public record EtcdMember(
        String name, List<String> hosts, State state, Optional<List<String>> cutFrom) {

    public EtcdMember {
        hosts = List.copyOf(hosts);
        cutFrom = cutFrom.map(List::copyOf);
    }

    /** What it adds to etcd's majority. */
    public enum State {
        ANSWERS,
        SILENT,
        /** The server has a vote, but this client has no address for it, or uses a proxy. */
        UNCHECKED,
        /** It has no vote. */
        LEARNER;

        /** As a list of machines shows it. */
        public String text() {
            return switch (this) {
                case ANSWERS -> "running";
                case SILENT -> "unreachable";
                case UNCHECKED -> "unchecked";
                case LEARNER -> "joining";
            };
        }
    }

    /** The key that {@code etcd_sites} should have for it. */
    public String label() {
        return name.isEmpty() && !hosts.isEmpty() ? hosts.getFirst() : name;
    }

    /**
     * One end is enough, because a server that joined later may count a lost connection as active.
     */
    public boolean isCutFrom(EtcdMember other) {
        return cutFrom.orElse(List.of()).contains(other.name)
                || other.cutFrom.orElse(List.of()).contains(name);
    }
}
