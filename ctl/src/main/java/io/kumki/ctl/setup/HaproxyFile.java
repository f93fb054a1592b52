package io.kumki.ctl.setup;

import io.kumki.config.HostPort;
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

    private static final String NAME_SERVERS =
            """

            # A member may get another address. While its name has none, the last one stays for HAProxy's longest time.
            resolvers system
                parse-resolv-conf
                hold nx 24d
                hold refused 24d
                hold timeout 24d
                hold other 24d
            """;

    /** The rules of each clients' port. {@code %ac} is the number of all open connections. */
    private static final String ADMISSION =
            """
                tcp-request connection set-var-fmt(sess.open) %ac
                tcp-request connection reject if { var(sess.open),sub(proc.room) -m int gt 0 }
            """;

    /** Machines return one by one after a blackout, so it counts for a little longer. */
    private static final String BLACKOUT =
            """
                # No other machine answers, or none did a moment ago.
                acl blackout date(0,ms),sub(proc.heard_at) 1000:20000
                acl blackout date(0,ms),sub(proc.returned_at) lt 3000
            """;

    /**
     * A member's agent has two checks at a time. Each passes through two of HAProxy's own
     * listeners, and the check of its pooler through one.
     */
    private static final int CHECKS_PER_MEMBER = 2;

    /** For each HTTP listener, besides the checks. */
    private static final int SPARE_CONNECTIONS = 20;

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
        int checks = CHECKS_PER_MEMBER * members.size();
        return file.with("write", write)
                .with("read", read)
                .with("admission", ADMISSION)
                .with("blackout", BLACKOUT)
                .with("checks", checks + SPARE_CONNECTIONS)
                // the spare part also covers compose's pages, and clients that are being refused
                .with("reserve", 2 * checks + members.size() + 3 * SPARE_CONNECTIONS)
                .with("sockets", sockets)
                .with("servers", servers(members, Target::server, ""))
                .with("agents", servers(members, Target::agent, " tcp-ut 1s"));
    }

    /**
     * The part for the place {@code pooled}.
     *
     * @param members named as in the rest of the file, but with the hosts of their poolers
     */
    public static Template pooled(List<Target> members, String bind) {
        return new Template("haproxy-pooled.cfg")
                .with("bind", bind)
                .with("servers", servers(members, Target::pooler, ""))
                .with(
                        "answering",
                        members.stream()
                                .map(member ->
                                        "    http-request return status 200 if { var(txn.member) -m str %1$s } { srv_is_up(poolers/%1$s) }"
                                                .formatted(member.name()))
                                .collect(Collectors.joining("\n")));
    }

    /** The text for the place {@code tls}. */
    public static String tls(String authorities) {
        return """
            default-server ssl verify required ca-file %s
        .if version_atleast(3.3)
            # Otherwise the agent's certificate must have the member's name.
            default-server no-sni-auto
        .endif\
        """
                .formatted(authorities);
    }

    /**
     * For Debian's service. With {@code transparent}, the address may be a virtual one that another
     * machine has now.
     */
    static String installed(Description cluster) {
        boolean named = cluster.layout().machines().stream().anyMatch(Machine::isNamed);
        List<Target> members =
                cluster.layout().servingClients().stream()
                        .map(machine -> new Target(machine.name(), machine.address()))
                        .toList();
        Template file =
                plain(
                                members,
                                bind(cluster, Defaults.Choice.direct_address, 5000),
                                bind(cluster, Defaults.Choice.direct_address, 5001),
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
                                """
                                        + (named ? NAME_SERVERS : ""))
                        .with("resolver", named ? resolver(cluster) : "")
                        .with("owner", " user haproxy")
                        .with(
                                "lag",
                                cluster.clients().maxReadLag().map(lag -> "?lag=" + lag).orElse(""))
                        .with("tls", tls("/etc/haproxy/ca.crt"));
        if (cluster.hasPoolers()) {
            file.with(
                    "pooled", pooled(members, bind(cluster, Defaults.Choice.pooler_address, 5002)));
        }
        return file.text();
    }

    /** Of a name with both families, HAProxy takes the one that its own machine probably has. */
    private static String resolver(Description cluster) {
        List<String> networks =
                cluster.clients().networks().isEmpty()
                        ? cluster.layout().networks()
                        : cluster.clients().networks();
        return " resolvers system resolve-opts allow-dup-ip init-addr libc,none resolve-prefer "
                + (networks.stream().allMatch(MemberNetworks::isIpv6) ? "ipv6" : "ipv4");
    }

    private static String bind(Description cluster, Defaults.Choice choice, int port) {
        String address = address(cluster, choice);
        return address.equals("::") || (address.isEmpty() && cluster.hasIpv6())
                ? "[::]:" + port + " v4v6 transparent"
                : new HostPort(HostPort.bare(address), port) + " transparent";
    }

    /** Empty for all addresses. */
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
                "HAProxy's ports 5000 and 5001 listen on all addresses%s. To choose one address for all ports, set haproxy_address in cluster.yml."
                        .formatted(
                                cluster.hasPoolers()
                                        ? ", and its port 5002 on "
                                                + (pooler.isEmpty() ? "all addresses" : pooler)
                                        : ""));
    }

    private static String servers(
            List<Target> members, ToIntFunction<Target> port, String options) {
        return members.stream()
                .map(member ->
                        "    server "
                                + member.name()
                                + " "
                                + new HostPort(member.host(), port.applyAsInt(member))
                                + options)
                .collect(Collectors.joining("\n"));
    }
}
