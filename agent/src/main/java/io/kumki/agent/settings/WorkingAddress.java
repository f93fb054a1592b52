package io.kumki.agent.settings;

import io.kumki.agent.config.PostgresConfig.Listen;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.sql.LocalAddress;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.HostSpelling;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The address at which the local server is reached. A server keeps its {@code listen} until it
 * restarts, so a {@code connect_address} that needs the new one waits for that restart too. On any
 * thread.
 */
final class WorkingAddress {

    /** Where a server listens. */
    private record Binding(String addresses, int port) {

        List<String> hosts() {
            return Stream.of(addresses.split(",", -1)).map(String::strip).toList();
        }

        Set<String> canonicalHosts() {
            return Set.copyOf(hosts().stream().map(Binding::canonical).toList());
        }

        boolean covers(String host) {
            Set<String> own = canonicalHosts();
            return own.contains("*")
                    || own.contains(canonical(host))
                    || own.contains(canonical(host.contains(":") ? "::" : "0.0.0.0"));
        }

        static String canonical(String host) {
            return HostSpelling.canonical(host.equals("localhost") ? "127.0.0.1" : host);
        }
    }

    private final Map<Binding, HostPort> worked = new HashMap<>();
    private Listen configured;

    /** Of the last server that accepted connections. It stays until the next one does. */
    private Optional<Binding> running = Optional.empty();

    private volatile Optional<PostmasterPid> seen = Optional.empty();
    private volatile Listen inForce;

    WorkingAddress(Listen configured) {
        this.configured = configured;
        this.inForce = configured;
    }

    Listen inForce() {
        return inForce;
    }

    synchronized void configure(Listen fresh) {
        configured = fresh;
        update();
    }

    /** Notices a server that has started. Blocks. */
    void look(Path dataDir) {
        Optional<PostmasterPid> file =
                PostmasterPid.read(dataDir).filter(one -> one.accepting() && !one.ofUpgrade());
        if (!file.equals(seen) && file.flatMap(one -> one.postmaster(dataDir)).isPresent()) {
            started(LocalAddress.startedWith(dataDir), file.orElseThrow().port());
            seen = file;
        }
    }

    /**
     * Notes where a server listens.
     *
     * @param addresses empty if they aren't on its command line, as after a start by hand
     */
    synchronized void started(Optional<String> addresses, int port) {
        String hosts = addresses.orElse(configured.addresses());
        if (!hosts.isEmpty()) {
            running = Optional.of(new Binding(hosts, port));
            update();
        }
    }

    /** Takes over what the previous agent has published for the running server. */
    synchronized void inherit(HostPort published) {
        running.ifPresent(server -> worked.putIfAbsent(server, published));
        update();
    }

    private void update() {
        inForce = running.map(this::listenOf).orElse(configured);
    }

    private Listen listenOf(Binding server) {
        Binding wanted = new Binding(configured.addresses(), configured.port());
        HostPort connect = new HostPort(configured.connectHost(), configured.connectPort());
        boolean hostWorks =
                server.canonicalHosts().equals(wanted.canonicalHosts())
                        || server.covers(connect.host());
        boolean portWorks = server.port() == wanted.port() || server.port() == connect.port();
        if (hostWorks && portWorks) {
            worked.put(server, connect);
        }
        HostPort address = worked.getOrDefault(server, derived(server, wanted, connect));
        return new Listen(
                server.addresses(),
                server.port(),
                address.host(),
                address.port(),
                configured.proxyAddress(),
                configured.database());
    }

    /** Replaces the parts of {@code connect} that only repeat the new {@code listen}. */
    private static HostPort derived(Binding server, Binding wanted, HostPort connect) {
        String host = connect.host();
        boolean moves =
                wanted.canonicalHosts().contains(Binding.canonical(host)) && !server.covers(host);
        return new HostPort(
                server.hosts().stream()
                        .filter(one -> moves && !HostSpelling.isLocalhost(one))
                        .findFirst()
                        .orElse(host),
                connect.port() == wanted.port() ? server.port() : connect.port());
    }
}
