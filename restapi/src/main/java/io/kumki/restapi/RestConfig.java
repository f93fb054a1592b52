package io.kumki.restapi;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The effective {@code restapi} section. Immutable. {@code toString} hides secrets.
 *
 * @param authentication empty: unsafe requests need no password
 * @param tls empty: plain HTTP
 */
@RecordBuilder
public record RestConfig(
        Listen listen,
        Optional<Credentials> authentication,
        Optional<Tls> tls,
        Allowlist allowlist,
        Appearance appearance,
        Limits limits)
        implements RestConfigBuilder.With {

    /** An address and port with the defaults for everything else. */
    public static RestConfig of(String host, int port) {
        return new RestConfig(
                new Listen(host, port, host + ":" + port),
                Optional.empty(),
                Optional.empty(),
                Allowlist.NONE,
                Appearance.DEFAULT,
                Limits.DEFAULT);
    }

    /** Whether it has no password, no allowlist and no client certificates. */
    public boolean isUnprotected() {
        return authentication.isEmpty()
                && allowlist.equals(Allowlist.NONE)
                && tls.map(given -> given.verifyClient() == VerifyClient.NONE).orElse(true);
    }

    /** {@code api_url}: what the member publishes. */
    public String advertisedUrl() {
        return (tls.isPresent() ? "https" : "http") + "://" + listen.connectAddress() + "/patroni";
    }

    /**
     * @param host address or name, with or without brackets; empty or {@code *}: all interfaces
     * @param port 0: any free one (tests)
     * @param connectAddress {@code HOST:PORT} that the others reach this node at
     */
    public record Listen(String host, int port, String connectAddress) {}

    /** Name and password for unsafe requests. */
    public record Credentials(String username, String password) {
        @Override
        public String toString() {
            return "Credentials[username=" + username + ", password=***]";
        }
    }

    /**
     * @param certfile PEM, certificate chain, perhaps with the key
     * @param keyfile PEM; empty: the key is in {@code certfile}
     * @param cafile PEM bundle that client certificates are checked against
     * @param ciphers names of cipher suites, separated by colons; empty: the JDK's
     */
    public record Tls(
            Path certfile,
            Optional<Path> keyfile,
            Optional<String> keyfilePassword,
            Optional<Path> cafile,
            List<String> ciphers,
            VerifyClient verifyClient) {

        public Tls {
            ciphers = List.copyOf(ciphers);
        }

        @Override
        public String toString() {
            return "Tls[certfile="
                    + certfile
                    + ", keyfile="
                    + keyfile
                    + ", keyfilePassword=***, cafile="
                    + cafile
                    + ", ciphers="
                    + ciphers
                    + ", verifyClient="
                    + verifyClient
                    + "]";
        }
    }

    /** Whether clients must show a certificate. */
    public enum VerifyClient {
        NONE,
        /** A certificate is requested, and unsafe requests need one. */
        OPTIONAL,
        /** The handshake fails without a certificate. */
        REQUIRED
    }

    /**
     * The hosts that may send unsafe requests.
     *
     * @param entries networks in CIDR notation, addresses, host names
     * @param includeMembers also the hosts of all members' REST addresses
     */
    public record Allowlist(List<String> entries, boolean includeMembers) {
        public static final Allowlist NONE = new Allowlist(List.of(), false);

        public Allowlist {
            entries = List.copyOf(entries);
        }
    }

    /**
     * The configurable response headers. An invalid header is refused with a message that names it.
     *
     * @param httpHeaders added to every document
     * @param httpsHeaders added when TLS is on; they override {@code httpHeaders}
     */
    public record Appearance(
            SortedMap<String, String> httpHeaders,
            SortedMap<String, String> httpsHeaders,
            ServerTokens serverTokens) {

        public static final String HEADER_RULE =
                "can't be sent as an HTTP header: its name must be a token, its value one line of Latin-1 text";

        public static final Appearance DEFAULT =
                new Appearance(new TreeMap<>(), new TreeMap<>(), ServerTokens.ORIGINAL);

        public Appearance {
            httpHeaders = checked("http_extra_headers", httpHeaders);
            httpsHeaders = checked("https_extra_headers", httpsHeaders);
        }

        public static boolean canBeSent(String name, String value) {
            return name.matches("[!#$%&'*+.^_`|~0-9A-Za-z-]+")
                    && value.matches("[\\t\\x20-\\x7E\\x80-\\xFF]*");
        }

        private static SortedMap<String, String> checked(
                String key, SortedMap<String, String> headers) {
            for (Map.Entry<String, String> header : headers.entrySet()) {
                if (!canBeSent(header.getKey(), header.getValue())) {
                    throw new IllegalArgumentException(
                            "restapi.%s: \"%s\" %s".formatted(key, header.getKey(), HEADER_RULE));
                }
            }
            return Collections.unmodifiableSortedMap(new TreeMap<>(headers));
        }
    }

    /** What the {@code Server} header reveals. */
    public enum ServerTokens {
        ORIGINAL,
        MINIMAL,
        PRODUCTONLY
    }

    /**
     * The sum of both values limits the requests that wait for etcd or PostgreSQL. Probes aren't
     * counted.
     *
     * @param requestQueueSize 0 to 4096
     * @param threadPoolSize at least 5
     */
    public record Limits(int requestQueueSize, int threadPoolSize) {
        public static final Limits DEFAULT = new Limits(5, 5);

        public int inProgress() {
            return requestQueueSize + threadPoolSize;
        }
    }
}
