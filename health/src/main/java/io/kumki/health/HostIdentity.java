package io.kumki.health;

import io.kumki.dcs.cluster.HostSpelling;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Tells whether two hosts are one machine, even if one is a name and the other an address.
 *
 * @param addresses of the hosts that were looked up
 */
public record HostIdentity(Map<String, List<String>> addresses) {

    /** Looks up no name. */
    public static final HostIdentity AS_WRITTEN = new HostIdentity(Map.of());

    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** Blocks. A name without an answer in time is compared as it is written. */
    static HostIdentity lookUp(Collection<String> hosts) {
        Map<String, CompletableFuture<List<String>>> running = new TreeMap<>();
        for (String host : hosts) {
            running.put(
                    host,
                    CompletableFuture.supplyAsync(() -> resolve(host), Thread::startVirtualThread)
                            .completeOnTimeout(List.of(), LIMIT.toMillis(), TimeUnit.MILLISECONDS));
        }
        Map<String, List<String>> found = new TreeMap<>();
        running.forEach((host, answer) -> found.put(host, answer.join()));
        return new HostIdentity(found);
    }

    private static List<String> resolve(String host) {
        try {
            return Stream.of(InetAddress.getAllByName(host))
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (UnknownHostException _) {
            return List.of(); // the verdict then names the etcd server that has no site
        }
    }

    boolean overlap(List<String> some, List<String> others) {
        List<String> known = spellings(some);
        return spellings(others).stream().anyMatch(known::contains);
    }

    private List<String> spellings(List<String> hosts) {
        return hosts.stream()
                .flatMap(host ->
                        Stream.concat(
                                Stream.of(HostSpelling.canonical(host)),
                                addresses.getOrDefault(host, List.of()).stream()))
                .toList();
    }
}
