package io.kumki.restapi.server;

import io.kumki.restapi.RestConfig;
import io.kumki.restapi.http.Answer;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prevents cross-site request forgery through an operator's browser.
 *
 * <p>A browser may add saved credentials to any page's request, and may be on an allowed network.
 * But it names the page's origin in {@code Sec-Fetch-Site} (over https and on localhost) and in
 * {@code Origin}. Other programs send neither header, and pass.
 *
 * <p>With DNS rebinding, a foreign host name points to this member, and the browser sees only one
 * site. A browser must therefore use an IP address, localhost, or a host name from the
 * configuration.
 */
public final class Origins {

    /** The dashboard sends this header. Other sites can't, because that requires CORS. */
    static final String DASHBOARD_HEADER = "X-Requested-With";

    static final String DASHBOARD = "kumki-ui";

    private Origins() {}

    /** The refusal, if a page of another site sent this. */
    static Optional<Answer> check(HttpServerRequest request, RestConfig config) {
        String host = request.getHeader("Host");
        String site = request.getHeader("Sec-Fetch-Site");
        String origin = request.getHeader("Origin");
        boolean foreign =
                site == null
                        ? origin != null && !sameAuthority(origin, host)
                        : !site.equals("same-origin") && !site.equals("none");
        if (!foreign && (origin != null || site != null) && !namesThisMember(host, config)) {
            return Optional.of(
                    Answer.text(
                            403,
                            "this member is not known as "
                                    + Answer.shown(String.valueOf(host))
                                    + ": use its address or restapi.connect_address, or put the name"
                                    + " into restapi.allowlist"));
        }
        return foreign
                ? Optional.of(
                        Answer.text(
                                403,
                                "a page of another site ("
                                        + Answer.shown(
                                                origin == null ? String.valueOf(site) : origin)
                                        + ") may not change anything here; use /ui of this member,"
                                        + " or kumkictl"))
                : Optional.empty();
    }

    /** Whether a {@code Host} header is an address or a configured name of this member. */
    static boolean namesThisMember(@Nullable String header, RestConfig config) {
        if (header == null) {
            return false;
        }
        String host = withoutPort(header).toLowerCase(Locale.ROOT);
        return host.equals("localhost")
                || isAddress(host)
                || Stream.concat(
                                Stream.of(
                                        config.listen().host(),
                                        withoutPort(config.listen().connectAddress())),
                                config.allowlist().entries().stream())
                        .anyMatch(host::equalsIgnoreCase);
    }

    private static boolean isAddress(String host) {
        try {
            return InetAddress.ofLiteral(host).getAddress().length > 0;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Without port and brackets. */
    static String withoutPort(String authority) {
        if (authority.startsWith("[")) {
            int end = authority.indexOf(']');
            return end < 0 ? authority : authority.substring(1, end);
        }
        int colon = authority.indexOf(':');
        // several colons mean an IPv6 address without brackets
        return colon < 0 || authority.indexOf(':', colon + 1) >= 0
                ? authority
                : authority.substring(0, colon);
    }

    /** Whether the request comes from the page that this API serves. */
    static boolean fromDashboard(HttpServerRequest request) {
        return DASHBOARD.equals(request.getHeader(DASHBOARD_HEADER));
    }

    /** Ignores the scheme, which differs if a proxy terminates TLS. */
    public static boolean sameAuthority(String origin, @Nullable String host) {
        int authority = origin.indexOf("://");
        if (host == null || authority < 0) {
            return false; // includes "null", which sandboxed frames and local files send
        }
        String defaultPort = origin.startsWith("https:") ? ":443" : ":80";
        return without(defaultPort, origin.substring(authority + 3))
                .equals(without(defaultPort, host));
    }

    private static String without(String defaultPort, String authority) {
        String lower = authority.toLowerCase(Locale.ROOT);
        return lower.endsWith(defaultPort)
                ? lower.substring(0, lower.length() - defaultPort.length())
                : lower;
    }
}
