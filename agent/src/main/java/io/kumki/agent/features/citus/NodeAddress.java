package io.kumki.agent.features.citus;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import java.net.URI;
import java.util.Optional;

/** The identity of a node in {@code pg_dist_node}: no two rows have the same address. */
record NodeAddress(String host, int port) {

    private static final String DEMOTED = "-demoted";
    private static final int STANDARD_PORT = 5432;

    /** Empty if the member has published no usable {@code conn_url}. */
    static Optional<NodeAddress> of(Member member) {
        try {
            return member.addresses()
                    .connUrl()
                    .map(URI::create)
                    .flatMap(UrlPlace::of)
                    .map(place ->
                            new NodeAddress(place.host(), place.port().orElse(STANDARD_PORT)));
        } catch (IllegalArgumentException notAUrl) {
            return Optional.empty();
        }
    }

    /** A name that doesn't resolve, so that Citus can open no new connection to this node. */
    NodeAddress demoted() {
        return new NodeAddress(real().host + DEMOTED, port);
    }

    /** The reverse of {@link #demoted}. */
    NodeAddress real() {
        return host.endsWith(DEMOTED)
                ? new NodeAddress(host.substring(0, host.length() - DEMOTED.length()), port)
                : this;
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
