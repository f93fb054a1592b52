package io.kumki.restapi.server;

import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint.Protection;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.auth.User;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks unsafe requests in this order: origin, allowlist, client certificate, name and password.
 * If none of the last three is configured, {@link MembersOnly} takes their place.
 *
 * @param networks the allowlist's entries, resolved
 */
public record RequestAccess(RestConfig config, Networks networks) {

    private static final Logger LOG = LoggerFactory.getLogger(RequestAccess.class);

    private static final Answer DENIED = Answer.text(403, "Access is denied");
    private static final Answer MEMBERS_ONLY =
            Answer.text(
                    403,
                    "Access is denied, because rest_members_only is true. Use kumkictl, send the request from a member's machine, or set restapi.authentication");

    /** Checks everything but the password, and returns the refusal, if any. */
    Future<Optional<Answer>> check(
            Vertx vertx, HttpServerRequest request, Protection protection, NodeView view) {
        Optional<Answer> foreign = Origins.check(request, config);
        if (foreign.isPresent()) {
            return Future.succeededFuture(foreign);
        }
        if (config.isUnprotected()) {
            return view.snapshot().settings().restMembersOnly()
                    ? isFromMember(vertx, request, protection, view)
                            .map(admitted ->
                                    admitted ? Optional.empty() : Optional.of(MEMBERS_ONLY))
                    : Future.succeededFuture(Optional.empty());
        }
        boolean withMembers = config.allowlist().includeMembers();
        if (config.allowlist().entries().isEmpty() && !withMembers) {
            return Future.succeededFuture(certificateRefusal(request));
        }
        InetAddress client = client(request);
        if (networks.contains(client)) {
            return Future.succeededFuture(certificateRefusal(request));
        }
        if (!withMembers) {
            return Future.succeededFuture(Optional.of(DENIED));
        }
        if (protection == Protection.FAILSAFE) {
            // etcd may be down, so the remembered members count. An unknown leader passes only
            // without entries
            Protection asked =
                    config.allowlist().entries().isEmpty() ? protection : Protection.PROTECTED;
            return isFromMember(vertx, request, asked, view)
                    .map(admitted -> admitted ? certificateRefusal(request) : Optional.of(DENIED));
        }
        List<Member> members = Probes.of(view).allMembers().toList();
        return vertx.executeBlocking(() -> anyIsAt(members, client))
                .map(known ->
                        Boolean.TRUE.equals(known)
                                ? certificateRefusal(request)
                                : Optional.of(DENIED));
    }

    /** Whether a change by this request's sender would pass all checks. */
    Future<Boolean> mayChange(Vertx vertx, HttpServerRequest request, NodeView view) {
        if (config.authentication().flatMap(given -> passwordRefusal(given, request)).isPresent()) {
            return Future.succeededFuture(false);
        }
        return check(vertx, request, Protection.PROTECTED, view).map(Optional::isEmpty);
    }

    private static Future<Boolean> isFromMember(
            Vertx vertx, HttpServerRequest request, Protection protection, NodeView view) {
        InetAddress client = client(request);
        String token = Objects.requireNonNullElse(request.getHeader(ApiToken.HEADER), "");
        MembersOnly rule =
                new MembersOnly(view.knownMembers(), Probes.of(view).allMembers().toList());
        if (rule.admitsAtOnce(client, token, protection)) {
            return Future.succeededFuture(true);
        }
        return vertx.executeBlocking(() -> anyIsAt(rule.all(), client))
                .map(known -> Boolean.TRUE.equals(known));
    }

    private static InetAddress client(HttpServerRequest request) {
        return InetAddress.ofLiteral(withoutZone(request.remoteAddress().hostAddress()));
    }

    /** Whether the client has a member's REST address. Blocks while it resolves host names. */
    static boolean anyIsAt(List<Member> members, InetAddress client) {
        for (String host : memberHosts(members)) {
            try {
                if (new Networks(Networks.hosts(host)).contains(client)) {
                    return true;
                }
            } catch (UnknownHostException e) {
                LOG.atDebug()
                        .addKeyValue("host", host)
                        .addKeyValue("error", e.getMessage())
                        .log(
                                "a member is left out of the allowlist because its host name"
                                        + " can't be resolved");
            }
        }
        return false;
    }

    private static List<String> memberHosts(List<Member> members) {
        return members.stream()
                .flatMap(member -> member.addresses().apiUrl().stream())
                .flatMap(url -> host(url).stream())
                .distinct()
                .toList();
    }

    /** {@link URI#getHost} can't be used because it rejects host names with an underscore. */
    public static Optional<String> host(String url) {
        try {
            return Optional.ofNullable(URI.create(url).getRawAuthority())
                    .map(authority -> authority.substring(authority.indexOf('@') + 1))
                    .map(Origins::withoutPort)
                    .filter(host -> !host.isEmpty());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String withoutZone(String address) {
        int zone = address.indexOf('%');
        return zone < 0 ? address : address.substring(0, zone);
    }

    private Optional<Answer> certificateRefusal(HttpServerRequest request) {
        boolean wantsCertificate =
                config.tls()
                        .filter(tls -> tls.verifyClient() != RestConfig.VerifyClient.NONE)
                        .isPresent();
        if (wantsCertificate && certificateSubject(request.sslSession()).isEmpty()) {
            return Optional.of(Answer.text(403, "client certificate required"));
        }
        return Optional.empty();
    }

    /**
     * Checks name and password. Vert.x Web's {@code BasicAuthHandler} isn't used because its
     * answers to malformed headers differ from Patroni's, and it always opens the browser's login
     * dialog.
     */
    Future<User> authenticate(HttpServerRequest request) {
        Optional<RestConfig.Credentials> expected = config.authentication();
        Optional<Answer> refusal = expected.flatMap(given -> passwordRefusal(given, request));
        if (refusal.isPresent()) {
            return Future.failedFuture(new Refusal(refusal.get()));
        }
        String name = expected.map(RestConfig.Credentials::username).orElse("");
        return Future.succeededFuture(User.fromName(name));
    }

    static Optional<String> certificateSubject(@Nullable SSLSession session) {
        try {
            return session == null
                    ? Optional.empty()
                    : Optional.of(session.getPeerPrincipal().getName());
        } catch (SSLPeerUnverifiedException e) {
            return Optional.empty();
        }
    }

    /** Compares in constant time, so that the response time reveals nothing about the password. */
    private static Optional<Answer> passwordRefusal(
            RestConfig.Credentials expected, HttpServerRequest request) {
        String header = request.getHeader("Authorization");
        if (header == null) {
            return Optional.of(unauthorized("no auth header received", request));
        }
        byte[] right =
                Base64.getEncoder()
                        .encode(
                                (expected.username() + ":" + expected.password())
                                        .getBytes(StandardCharsets.UTF_8));
        boolean basic = header.startsWith("Basic ");
        byte[] given = header.substring(basic ? 6 : 0).getBytes(StandardCharsets.UTF_8);
        return MessageDigest.isEqual(right, given) && basic
                ? Optional.empty()
                : Optional.of(unauthorized("not authenticated", request));
    }

    /**
     * The dashboard has its own login form. With the scheme Basic the browser would show a second
     * one, and would remember the password for the next person.
     */
    private static Answer unauthorized(String text, HttpServerRequest request) {
        String scheme = Origins.fromDashboard(request) ? "Kumki-Form" : "Basic";
        return Answer.text(401, text, Map.of("WWW-Authenticate", scheme + " realm=\"Patroni\""));
    }
}
