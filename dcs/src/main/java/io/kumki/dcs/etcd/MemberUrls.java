package io.kumki.dcs.etcd;

import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.UrlPlace;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Optional;

/**
 * The client URLs that etcd's members advertise. They come from configuration and may be malformed.
 */
final class MemberUrls {

    private MemberUrls() {}

    /** The URL if it can be connected to, in one spelling; empty for anything else. */
    static Optional<URI> parse(String text) {
        try {
            URI uri = new URI(text.strip());
            Optional<UrlPlace> place = UrlPlace.of(uri);
            if (!EtcdConfig.isEndpoint(uri) || place.isEmpty() || unspecified(place.get())) {
                return Optional.empty();
            }
            String host = place.get().host().toLowerCase(Locale.ROOT);
            return Optional.of(
                    new URI(
                            uri.getScheme()
                                    + "://"
                                    + (host.contains(":") ? "[" + host + "]" : host)
                                    + ":"
                                    + place.get().port().orElse(EtcdConfig.DEFAULT_PORT)));
        } catch (URISyntaxException unusable) {
            return Optional.empty();
        }
    }

    static boolean isLoopback(URI uri) {
        String host = UrlPlace.of(uri).map(UrlPlace::host).orElse("");
        return HostSpelling.isLocalhost(host) || host.startsWith("127.");
    }

    /** Whether the host is a name and not an address. */
    static boolean hasName(URI uri) {
        String host = UrlPlace.of(uri).map(UrlPlace::host).orElse("");
        return !host.contains(":") && !host.matches("[0-9.]+");
    }

    private static boolean unspecified(UrlPlace place) {
        return HostSpelling.isWildcard(place.host());
    }
}
