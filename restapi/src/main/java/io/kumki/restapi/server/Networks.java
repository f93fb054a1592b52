package io.kumki.restapi.server;

import io.kumki.dcs.cluster.IpNetwork;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A set of IP networks. */
record Networks(List<IpNetwork> networks) {

    private static final Logger LOG = LoggerFactory.getLogger(Networks.class);

    Networks {
        networks = List.copyOf(networks);
    }

    /**
     * Resolves the allowlist's entries, and blocks while it does. Invalid or unknown entries are
     * logged and skipped. If none remains, every client is refused.
     */
    static Networks resolve(List<String> entries) {
        List<IpNetwork> networks = new ArrayList<>();
        for (String entry : entries) {
            try {
                if (entry.contains("/")) {
                    networks.add(
                            IpNetwork.parse(entry)
                                    .orElseThrow(() -> new UnknownHostException(entry)));
                } else {
                    networks.addAll(hosts(entry));
                }
            } catch (UnknownHostException | IllegalArgumentException e) {
                LOG.atError()
                        .addKeyValue("entry", entry)
                        .addKeyValue("error", e.getMessage())
                        .log(
                                "restapi.allowlist entry ignored: it is not a network, an address or a known host");
            }
        }
        return new Networks(networks);
    }

    /** All addresses of a host; blocks on name resolution. */
    static List<IpNetwork> hosts(String host) throws UnknownHostException {
        return Stream.of(InetAddress.getAllByName(host)).map(IpNetwork::ofHost).toList();
    }

    boolean contains(InetAddress address) {
        return networks.stream().anyMatch(network -> network.contains(address));
    }
}
