package io.kumki.dcs.etcd;

import io.kumki.common.tls.ServerPins;
import io.kumki.dcs.cluster.UrlPlace;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * How to reach etcd.
 *
 * @param endpoints {@code http://HOST:PORT} or {@code https://HOST:PORT}, tried in this order at
 *     first; at least one, unless there is {@code srv}
 * @param credentials user and password, if etcd asks for them
 * @param tls certificates; used for {@code https} endpoints
 * @param discoverMembers whether to use the client URLs that etcd's members advertise as well
 * @param srv the DNS records that name the endpoints, if {@code endpoints} has none
 */
public record EtcdConfig(
        List<URI> endpoints,
        Optional<Credentials> credentials,
        Tls tls,
        boolean discoverMembers,
        Optional<Srv> srv) {

    public static final int DEFAULT_PORT = 2379;

    private static final int MAX_PORT = 65_535;

    public EtcdConfig {
        endpoints = List.copyOf(endpoints);
        if (endpoints.isEmpty() && srv.isEmpty()) {
            throw new IllegalArgumentException("etcd needs at least one endpoint");
        }
        for (URI endpoint : endpoints) {
            if (!isEndpoint(endpoint)) {
                throw new IllegalArgumentException(
                        "etcd endpoint \"" + endpoint + "\" must be http(s)://HOST:PORT");
            }
        }
    }

    public EtcdConfig withPins(ServerPins pins) {
        Tls pinning = new Tls(tls.caCert(), tls.cert(), tls.key(), tls.verify(), Optional.of(pins));
        return new EtcdConfig(endpoints, credentials, pinning, discoverMembers, srv);
    }

    static boolean isEndpoint(URI uri) {
        boolean scheme = "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
        return scheme
                && UrlPlace.of(uri).filter(place -> place.port().orElse(1) <= MAX_PORT).isPresent()
                && !uri.getRawAuthority().contains("@");
    }

    /**
     * DNS SRV records.
     *
     * @param domain such as {@code example.org}
     * @param suffix of the service's name, as etcd's {@code --discovery-srv-name}; empty for none
     */
    public record Srv(String domain, String suffix) {
        String record(String service) {
            return service + (suffix.isEmpty() ? "" : "-" + suffix) + "._tcp." + domain;
        }
    }

    /** etcd's user; the password never appears in texts. */
    public record Credentials(String username, String password) {
        @Override
        public String toString() {
            return "Credentials[username=" + username + ", password=***]";
        }
    }

    /**
     * Files in PEM form.
     *
     * @param caCert the authorities that may sign the server's certificate; else the system's
     * @param cert our certificate, if etcd asks for one
     * @param key its key (PKCS#8, PKCS#1 or SEC 1); without it the key is looked for in {@code
     *     cert}
     * @param verify false accepts every server, even with {@code caCert}
     * @param pins count beside the system's authorities
     */
    public record Tls(
            Optional<Path> caCert,
            Optional<Path> cert,
            Optional<Path> key,
            boolean verify,
            Optional<ServerPins> pins) {
        public static final Tls NONE =
                new Tls(Optional.empty(), Optional.empty(), Optional.empty());

        /** Verifies the server, without pins. */
        public Tls(Optional<Path> caCert, Optional<Path> cert, Optional<Path> key) {
            this(caCert, cert, key, true, Optional.empty());
        }
    }
}
