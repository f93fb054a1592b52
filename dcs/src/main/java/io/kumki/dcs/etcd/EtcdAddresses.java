package io.kumki.dcs.etcd;

import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The addresses of etcd's hosts. A host is looked up at first use, and again after one of its
 * addresses fails. The old addresses stay until a lookup succeeds. Used only on the store's
 * context.
 */
final class EtcdAddresses {

    /** The minimum time between two lookups of one host. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Finds the addresses of a host. */
    interface Resolver {
        /**
         * @param answer called once, on the store's context: none if the host is unknown
         */
        void resolve(String host, Consumer<List<InetAddress>> answer);
    }

    private static final class Host {
        private List<InetAddress> addresses = List.of();
        private boolean running;
        private boolean asked;
        private long askedNanos;
    }

    private final Resolver resolver;
    private final LongSupplier nanoClock;
    private final Runnable changed;
    private final Map<String, Host> wanted = new LinkedHashMap<>();

    /**
     * @param changed called whenever the result of {@link #addresses} changes
     */
    EtcdAddresses(Resolver resolver, LongSupplier nanoClock, Runnable changed) {
        this.resolver = resolver;
        this.nanoClock = nanoClock;
        this.changed = changed;
    }

    /** Replaces the hosts of interest. */
    void want(Set<String> hosts) {
        wanted.keySet().retainAll(hosts);
        hosts.forEach(host -> wanted.computeIfAbsent(host, _ -> new Host()));
        lookUpMissing();
    }

    /** Empty while none is known. */
    List<InetAddress> addresses(String host) {
        Host known = wanted.get(host);
        return known == null ? List.of() : known.addresses;
    }

    /** Looks up the hosts that have no address yet. */
    void lookUpMissing() {
        List.copyOf(wanted.keySet()).stream()
                .filter(host -> addresses(host).isEmpty())
                .forEach(this::lookUp);
    }

    /** Looks up a host, unless that has just been done. */
    void lookUp(String name) {
        Host host = wanted.get(name);
        long now = nanoClock.getAsLong();
        if (host == null
                || host.running
                || host.asked && now - host.askedNanos < INTERVAL.toNanos()) {
            return;
        }
        host.running = true;
        host.asked = true;
        host.askedNanos = now;
        resolver.resolve(
                name,
                found -> {
                    host.running = false;
                    if (!found.isEmpty() && !found.equals(host.addresses)) {
                        host.addresses = List.copyOf(found);
                        changed.run();
                    }
                });
    }
}
