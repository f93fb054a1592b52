package io.kumki.ctl.rest;

import io.kumki.common.tls.HandshakeFailure;
import io.kumki.ctl.config.CtlConfig.RestAccess;
import io.kumki.ctl.console.AbortedException;
import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.dcs.json.JsonText;
import io.kumki.dcs.json.Recipient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Requests to members' REST APIs; credentials and the member's token are sent unasked. */
public final class MemberApi {

    /** For what a member answers from memory or with one read of etcd. */
    public static final Duration QUICK = Duration.ofSeconds(30);

    /**
     * For what a member answers when the work is done: a restart waits for crash recovery, as long
     * as the operator allowed it to take. Longer than any sensible setting; it only keeps a script
     * from hanging indefinitely on a member that vanished.
     */
    public static final Duration WORK = Duration.ofHours(2);

    /** For checks: a member that needs longer counts as unreachable. */
    public static final Duration PROBE = Duration.ofSeconds(5);

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    private final HttpClient client;
    private final Optional<String> authorization;
    private final Supplier<Optional<String>> cluster;

    /**
     * @throws io.kumki.ctl.console.CtlException if a certificate or key can't be used
     */
    public MemberApi(RestAccess access, Supplier<Optional<String>> cluster) {
        this.cluster = cluster;
        HttpClient.Builder builder =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .connectTimeout(CONNECT_LIMIT);
        ApiTls.context(access).ifPresent(builder::sslContext);
        this.client = builder.build();
        this.authorization = access.credentials().map(MemberApi::basic);
    }

    /** A request without body; {@code endpoint} empty asks the {@code api_url} as it is. */
    public ApiAnswer get(Member member, String endpoint) throws ApiUnreachableException {
        return send(member, "GET", endpoint, null, QUICK);
    }

    /**
     * @param body written as JSON; null for none
     * @param limit for the whole answer
     */
    public ApiAnswer send(
            Member member,
            String method,
            String endpoint,
            @Nullable Map<String, ? extends @Nullable Object> body,
            Duration limit)
            throws ApiUnreachableException {
        URI uri = address(member, endpoint);
        if (!method.equals("GET")) {
            askForName(member);
        }
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri)
                        .timeout(limit)
                        .method(
                                method,
                                body == null
                                        ? BodyPublishers.noBody()
                                        : BodyPublishers.ofString(JsonText.writeSpaced(body)));
        HttpResponse<String> response =
                exchange(member, request, BodyHandlers.ofString(StandardCharsets.UTF_8));
        requireAnswerOf(member, response);
        return new ApiAnswer(
                response.statusCode(),
                response.body(),
                response.headers().firstValue("Kumki-Reason"),
                response.headers().firstValue("Date").flatMap(MemberApi::date),
                response.sslSession().flatMap(MemberApi::certificateEnd));
    }

    /** Patroni and older agents carry out a change that names another member. */
    private void askForName(Member member) throws ApiUnreachableException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(address(member, "health")).timeout(PROBE);
        HttpResponse<String> status;
        try {
            status = exchange(member, request, BodyHandlers.ofString(StandardCharsets.UTF_8));
        } catch (ApiUnreachableException e) {
            if (e.getCause() instanceof HttpConnectTimeoutException) {
                throw e;
            }
            return; // a member whose server hangs must still get its restart
        }
        requireAnswerOf(member, status);
    }

    private void requireAnswerOf(Member member, HttpResponse<String> answer)
            throws ApiUnreachableException {
        Optional<String> wrong =
                Recipient.of(cluster.get(), member.name())
                        .wrongAnswer(answer.statusCode(), answer.body());
        if (wrong.isPresent()) {
            throw new ApiUnreachableException(answer.uri().getAuthority() + ": " + wrong.get());
        }
    }

    /** Subscribes to the member's events after the one with this id; from now on if it is empty. */
    public EventStream events(Member member, String lastId) throws ApiUnreachableException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(address(member, "events")).timeout(PROBE);
        if (!lastId.isEmpty()) {
            request.header("Last-Event-ID", lastId);
        }
        HttpResponse<Stream<String>> response = exchange(member, request, BodyHandlers.ofLines());
        if (!response.headers()
                .firstValue("Content-Type")
                .orElse("")
                .startsWith("text/event-stream")) {
            response.body().close();
            throw new ApiUnreachableException(
                    "GET /events gave no event stream (status "
                            + response.statusCode()
                            + "). The member runs Patroni, or has too many subscribers");
        }
        return new EventStream(response.body());
    }

    private static Optional<Instant> date(String header) {
        try {
            return Optional.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from));
        } catch (DateTimeParseException _) {
            return Optional.empty(); // the same as no header
        }
    }

    private static Optional<Instant> certificateEnd(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? Optional.of(certificate.getNotAfter().toInstant())
                    : Optional.empty();
        } catch (SSLPeerUnverifiedException _) {
            return Optional.empty(); // the server showed no certificate
        }
    }

    private <T> HttpResponse<T> exchange(
            Member member, HttpRequest.Builder builder, HttpResponse.BodyHandler<T> body)
            throws ApiUnreachableException {
        Recipient.of(cluster.get(), member.name()).headers().forEach(builder::header);
        authorization.ifPresent(value -> builder.header("Authorization", value));
        member.addresses()
                .apiToken()
                .ifPresent(token -> builder.header(ApiToken.HEADER, token.value()));
        HttpRequest request = builder.build();
        try {
            return WatchedRequest.send(client, request, body);
        } catch (IOException e) {
            throw new ApiUnreachableException(
                    "%s at %s gave no answer: %s"
                            .formatted(member.name(), request.uri(), reason(e)),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AbortedException();
        }
    }

    private static URI address(Member member, String endpoint) throws ApiUnreachableException {
        String url =
                member.addresses()
                        .apiUrl()
                        .orElseThrow(() ->
                                new ApiUnreachableException(
                                        member.name() + " publishes no api_url"));
        try {
            URI uri = new URI(url);
            Optional<UrlPlace> place = UrlPlace.of(uri);
            if (place.isEmpty() || uri.getScheme() == null) {
                throw new URISyntaxException(url, "no host or scheme");
            }
            URI relative = new URI("/" + endpoint);
            return new URI(
                    uri.getScheme(),
                    uri.getHost() == null ? byAddress(place.get()) : uri.getAuthority(),
                    endpoint.isEmpty() ? uri.getPath() : relative.getPath(),
                    endpoint.isEmpty() ? uri.getQuery() : relative.getQuery(),
                    null);
        } catch (UnknownHostException e) {
            throw new ApiUnreachableException(
                    "%s at %s can't be asked: the host name has no address"
                            .formatted(member.name(), url),
                    e);
        } catch (URISyntaxException e) {
            throw new ApiUnreachableException(
                    "%s publishes an invalid api_url: %s".formatted(member.name(), url), e);
        }
    }

    /** Java's HTTP client rejects host names with an underscore, so it gets the address. */
    private static String byAddress(UrlPlace place) throws UnknownHostException {
        String address = InetAddress.getByName(place.host()).getHostAddress();
        String host = address.contains(":") ? "[" + address + "]" : address;
        return host + (place.port().isPresent() ? ":" + place.port().getAsInt() : "");
    }

    /** The first text in the chain of causes: Java's connection errors often have none. */
    private static String reason(IOException failure) {
        Optional<String> tls =
                HandshakeFailure.explain(
                        failure, "the member", "ctl.cacert or restapi.cafile", "ctl.certfile");
        if (tls.isPresent()) {
            return tls.get();
        }
        for (Throwable t = failure; t != null; t = t.getCause()) {
            if (t.getMessage() != null && !t.getMessage().isBlank()) {
                return t.getMessage();
            }
        }
        return failure instanceof java.net.ConnectException
                ? "connection refused"
                : failure.getClass().getSimpleName();
    }

    private static String basic(String credentials) {
        byte[] bytes = credentials.getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(bytes);
    }
}
