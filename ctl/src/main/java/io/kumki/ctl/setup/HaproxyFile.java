package io.kumki.ctl.setup;

import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * The one source of every {@code haproxy.cfg}: those of {@code init}, of compose and of the demo
 * (ADR 30).
 */
public final class HaproxyFile {

    /** A member, with the ports of its server, its agent and its pooler. */
    public record Target(String name, String host, int server, int agent, int pooler) {

        /** With the usual ports. */
        public Target(String name, String host) {
            this(name, host, Machine.POSTGRES_PORT, Machine.REST_PORT, Machine.POOLER_PORT);
        }
    }

    private HaproxyFile() {}

    /**
     * A complete file without TLS and poolers, which any user can run. The caller may fill more of
     * its places.
     *
     * @param write the arguments of {@code bind} for the primary, and {@code read} those for the
     *     standbys
     * @param sockets how the paths of HAProxy's own sockets begin
     */
    public static Template plain(List<Target> members, String write, String read, String sockets) {
        Template file = new Template("haproxy.cfg");
        List.of("heading", "global", "resolver", "owner", "lag", "pooled", "tls")
                .forEach(place -> file.with(place, ""));
        return file.with("write", write)
                .with("read", read)
                .with("sockets", sockets)
                .with("servers", servers(members, Target::server, ""))
                .with("agents", servers(members, Target::agent, " tcp-ut 1s"));
    }

    /** The text for the place {@code pooled}. */
    public static String pooled(List<Target> members, String bind) {
        return "\n"
                + new Template("haproxy-pooled.cfg")
                        .with("bind", bind)
                        .with("servers", servers(members, Target::pooler, ""))
                        .text();
    }

    /** The text for the place {@code tls}. */
    public static String tls(String authorities) {
        return "    default-server ssl verify required ca-file " + authorities;
    }

    /**
     * For Debian's service. With {@code transparent}, the address may be a virtual one that another
     * machine has now.
     */
    static String installed(Description cluster) {
        String address = address(cluster, Defaults.Choice.direct_address);
        List<Target> members =
                cluster.layout().servingClients().stream()
                        .map(machine -> new Target(machine.name(), machine.address()))
                        .toList();
        return plain(
                        members,
                        address + ":5000 transparent",
                        address + ":5001 transparent",
                        "/run/haproxy/" + cluster.name())
                .with(
                        "heading",
                        "# HAProxy for the cluster "
                                + cluster.name()
                                + ". Copy this file and ca.crt to /etc/haproxy.\n# kumkictl rewrites it. To listen on another address, set haproxy_address in cluster.yml.")
                .with(
                        "global",
                        """
                            user haproxy
                            group haproxy
                            stats socket /run/haproxy/admin.sock mode 660 level admin
                        """)
                .with("owner", " user haproxy")
                .with("lag", cluster.clients().maxReadLag().map(lag -> "?lag=" + lag).orElse(""))
                .with(
                        "pooled",
                        pooled(
                                members,
                                address(cluster, Defaults.Choice.pooler_address)
                                        + ":5002 transparent"))
                .with("tls", tls("/etc/haproxy/ca.crt"))
                .text();
    }

    /** As {@code bind} takes it. */
    private static String address(Description cluster, Defaults.Choice choice) {
        String address =
                cluster.clients().haproxy().orElse(cluster.options().defaults().get(choice));
        return address.equals(Defaults.ALL_ADDRESSES) ? "" : address;
    }

    /** A sentence for the operator, if HAProxy listens on all addresses although none was named. */
    public static Optional<String> openPorts(Description cluster) {
        if (!address(cluster, Defaults.Choice.direct_address).isEmpty()) {
            return Optional.empty();
        }
        String pooler = address(cluster, Defaults.Choice.pooler_address);
        return Optional.of(
                "HAProxy's ports 5000 and 5001 listen on all addresses, and its port 5002 on %s. To choose one address for all three, set haproxy_address in cluster.yml."
                        .formatted(pooler.isEmpty() ? "all addresses" : pooler));
    }

    private static String servers(
            List<Target> members, ToIntFunction<Target> port, String options) {
        return members.stream()
                .map(member ->
                        "    server "
                                + member.name()
                                + " "
                                + member.host()
                                + ":"
                                + port.applyAsInt(member)
                                + options)
                .collect(Collectors.joining("\n"));
    }
}
