package io.kumki.dcs.etcd;

import io.kumki.dcs.cluster.UrlPlace;
import java.net.InetAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The known etcd servers and in which order to ask them: the one that answered last comes first. A
 * name with several addresses stands for several servers. Used only on the store's context.
 */
final class EtcdEndpoints {

    /**
     * Where a server is. Two names of one address are one server, unless its certificate has to
     * show the name.
     *
     * @param name empty without TLS
     */
    private record Place(String name, InetAddress address, int port) {}

    private final EtcdEndpoint.Connector connector;
    private final LongSupplier nanoClock;
    private final EtcdAddresses hosts;
    private final Map<Place, EtcdEndpoint> known = new LinkedHashMap<>();
    private List<URI> configured;
    private List<String> advertised = List.of();
    private List<URI> wanted = List.of();
    private List<EtcdEndpoint> order = new ArrayList<>();

    EtcdEndpoints(
            List<URI> configured,
            EtcdAddresses.Resolver resolver,
            EtcdEndpoint.Connector connector,
            LongSupplier nanoClock) {
        this.configured = inOneSpelling(configured);
        this.connector = connector;
        this.nanoClock = nanoClock;
        this.hosts = new EtcdAddresses(resolver, nanoClock, this::arrange);
    }

    void start() {
        use(configured);
    }

    /** Replaces the configured URLs, and with them what was advertised. */
    void configure(List<URI> uris) {
        List<URI> changed = inOneSpelling(uris);
        if (!changed.equals(configured)) {
            configured = changed;
            advertised = List.of();
            use(configured);
        }
    }

    List<URI> configured() {
        return configured;
    }

    /** Replaces the configured URLs with others of the same etcd, so what it advertised stays. */
    void replace(List<URI> uris) {
        configured = inOneSpelling(uris);
        discovered(advertised);
    }

    /** All endpoints, the best first; empty while no host has an address. */
    List<EtcdEndpoint> inOrder() {
        return List.copyOf(order);
    }

    Optional<EtcdEndpoint> preferred() {
        return order.stream().findFirst();
    }

    /** The endpoint answered: it is asked first from now on. */
    void answered(EtcdEndpoint endpoint) {
        endpoint.noteAnswer();
        if (order.remove(endpoint)) {
            order.addFirst(endpoint);
        }
    }

    /** The endpoint didn't answer: it is asked last. Perhaps its host has another address now. */
    void failed(EtcdEndpoint endpoint) {
        endpoint.noteFailure();
        if (order.remove(endpoint)) {
            order.addLast(endpoint);
        }
        hosts.lookUp(place(endpoint.uri()).host());
    }

    /** Looks up the hosts that have no address yet. */
    void lookUpMissing() {
        hosts.lookUpMissing();
    }

    /**
     * Adds the client URLs that etcd's members advertise. The configured ones stay, because an
     * advertised one, such as localhost, may be unreachable.
     */
    void discovered(Collection<String> urls) {
        advertised = List.copyOf(urls);
        boolean local = configured.stream().allMatch(MemberUrls::isLoopback);
        Stream<URI> usable =
                advertised.stream()
                        .flatMap(text -> MemberUrls.parse(text).stream())
                        .filter(uri -> local || !MemberUrls.isLoopback(uri));
        use(Stream.concat(usable, configured.stream()).distinct().toList());
    }

    /** The advertised URLs that other machines can use without TLS, if this client has TLS. */
    List<String> withoutTls(Collection<String> advertised) {
        return advertised.stream()
                .flatMap(text -> MemberUrls.parse(text).stream())
                .filter(uri -> dropsTls(uri) && !MemberUrls.isLoopback(uri))
                .map(URI::toString)
                .sorted()
                .toList();
    }

    private boolean dropsTls(URI advertised) {
        return !"https".equals(advertised.getScheme())
                && configured.stream().allMatch(uri -> "https".equals(uri.getScheme()));
    }

    private void use(List<URI> uris) {
        hosts.want(uris.stream().map(uri -> place(uri).host()).collect(Collectors.toSet()));
        wanted = uris;
        arrange();
    }

    /** Creates endpoints for new addresses and closes obsolete ones. */
    private void arrange() {
        Map<Place, URI> places = new LinkedHashMap<>();
        for (URI uri : wanted) {
            UrlPlace place = place(uri);
            String name = "https".equals(uri.getScheme()) ? place.host() : "";
            int port = place.port().orElse(EtcdConfig.DEFAULT_PORT);
            for (InetAddress address : hosts.addresses(place.host())) {
                places.putIfAbsent(new Place(name, address, port), uri);
            }
        }
        known.entrySet()
                .removeIf(entry -> {
                    EtcdEndpoint endpoint = entry.getValue();
                    // a resolver may return only some addresses, so a working one stays
                    boolean stays =
                            places.containsKey(entry.getKey())
                                    || wanted.contains(endpoint.uri()) && endpoint.answers();
                    if (!stays) {
                        endpoint.close();
                    }
                    return !stays;
                });
        places.forEach((place, uri) ->
                known.computeIfAbsent(
                        place, _ -> new EtcdEndpoint(uri, place.address(), connector, nanoClock)));
        boolean tried = order.stream().anyMatch(EtcdEndpoint::everAnswered);
        List<EtcdEndpoint> now = new ArrayList<>(tried ? order : List.of());
        now.retainAll(known.values());
        Stream.concat(places.keySet().stream().map(known::get), known.values().stream())
                .filter(endpoint -> !now.contains(endpoint))
                .forEach(now::add);
        order = now;
    }

    void close() {
        order.forEach(EtcdEndpoint::close);
    }

    static List<URI> inOneSpelling(List<URI> uris) {
        return uris.stream()
                .map(uri -> MemberUrls.parse(uri.toString()).orElse(uri))
                .distinct()
                .toList();
    }

    private static UrlPlace place(URI uri) {
        return UrlPlace.of(uri).orElseThrow();
    }

    @Override
    public String toString() {
        if (wanted.isEmpty()) {
            return "an unknown address (no SRV record was found yet)";
        }
        Stream<String> unknown =
                wanted.stream()
                        .filter(uri -> hosts.addresses(place(uri).host()).isEmpty())
                        .map(uri -> uri + " (unknown host)");
        return Stream.concat(order.stream().map(EtcdEndpoint::toString), unknown)
                .collect(Collectors.joining(", "));
    }
}
