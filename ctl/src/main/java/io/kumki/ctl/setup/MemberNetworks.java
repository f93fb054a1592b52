package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.IpNetwork;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The members' networks, as texts such as {@code 10.0.0.0/24} and {@code fd00::/64}. */
public final class MemberNetworks {

    private MemberNetworks() {}

    public static boolean isIpv6(String networkOrAddress) {
        return networkOrAddress.contains(":");
    }

    /** The network of just this address. */
    public static String only(String address) {
        return address + (isIpv6(address) ? "/128" : "/32");
    }

    public static boolean contain(List<String> networks, InetAddress address) {
        return networks.stream()
                .anyMatch(network -> IpNetwork.parse(network).orElseThrow().contains(address));
    }

    /** A machine with both families may use either, so each of its addresses must be inside. */
    public static void requireInside(List<String> networks, Machine machine) {
        for (InetAddress address : machine.lookUp()) {
            if (!contain(networks, address)) {
                throw new CtlException(
                        "%s is outside the members' networks %s, so the others would refuse it. See \"Change the networks\" in docs/tasks/machines.md"
                                .formatted(
                                        machine.isNamed()
                                                ? "the address %s of %s"
                                                        .formatted(
                                                                address.getHostAddress(), machine)
                                                : machine,
                                        networks));
            }
        }
    }

    /** Two names, or a name and an address, may mean one machine. */
    static void requireOwnAddress(Machine added, List<Machine> all) {
        List<InetAddress> own = added.lookUp();
        for (Machine other : all) {
            if (!other.name().equals(added.name())
                    && !Collections.disjoint(own, addressesIfKnown(other))) {
                throw new CtlException(
                        "%s and %s have the same address. Each needs its own"
                                .formatted(added, other));
            }
        }
    }

    /** A lost machine's name may be gone. */
    private static List<InetAddress> addressesIfKnown(Machine machine) {
        try {
            return machine.lookUp();
        } catch (CtlException _) {
            return List.of();
        }
    }

    /**
     * Adds the /24 or /64 around each address that is outside. If the operator has chosen a
     * narrower network, it adds only the address.
     */
    static List<String> extended(List<String> networks, List<Machine> machines) {
        boolean narrow =
                networks.stream()
                        .anyMatch(network ->
                                Integer.parseInt(network.replaceFirst(".*/", ""))
                                        > (isIpv6(network) ? 64 : 24));
        List<String> all = new ArrayList<>(networks);
        for (Machine machine : machines) {
            for (InetAddress address : machine.lookUp()) {
                if (!contain(all, address)) {
                    all.add(narrow ? only(address.getHostAddress()) : around(address));
                }
            }
        }
        return all;
    }

    private static String around(InetAddress address) {
        return address instanceof Inet6Address
                ? address.getHostAddress().replaceFirst("(:0)*(:\\w+){4}$", "::/64")
                : address.getHostAddress().replaceFirst("\\d+$", "0/24");
    }
}
