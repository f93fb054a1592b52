package io.kumki.agent.peers;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.restapi.Versions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLException;

/**
 * Checks whether another agent listens at the address that etcd has for this member's name. Any
 * HTTP answer counts, and so does a TLS handshake that fails.
 */
public final class NameCheck {

    /** How long the other agent has to answer. Patroni waits as long. */
    public static final Duration LIMIT = Duration.ofSeconds(3);

    /** How Netty says that no word of TLS came. */
    private static final List<String> SILENT =
            List.of("Connection closed while", "handshake timed out");

    private NameCheck() {}

    /**
     * Describes the answer, such as {@code answers}; empty if there is none. Never fails.
     *
     * @param apiUrl of the member key
     * @param limit {@link #LIMIT}
     */
    public static Future<Optional<String>> answers(
            Vertx vertx, LoopClock clock, String apiUrl, ClientSSLOptions tls, Duration limit) {
        RequestOptions request;
        try {
            request =
                    new RequestOptions()
                            .setSslOptions(tls)
                            .setMethod(HttpMethod.GET)
                            .setAbsoluteURI(apiUrl.replaceAll("/patroni/?$", "") + "/liveness")
                            .putHeader("User-Agent", Versions.USER_AGENT)
                            .setTimeout(limit.toMillis());
        } catch (VertxException | IllegalArgumentException nonsense) {
            return Future.succeededFuture(
                    Optional.empty()); // no agent listens at an invalid address
        }
        // with TLS 1.3 a server that misses our certificate says so after the handshake, or closes
        AtomicBoolean spokeTls = new AtomicBoolean();
        HttpClient client =
                vertx.httpClientBuilder()
                        .with(
                                new HttpClientOptions()
                                        .setKeepAlive(false)
                                        .setConnectTimeout((int) limit.toMillis()))
                        .withConnectHandler(connection -> spokeTls.set(connection.isSsl()))
                        .build();
        Future<Optional<String>> answer =
                HostNames.open(vertx, client, request)
                        .compose(HttpClientRequest::send)
                        .map(_ -> Optional.of("answers"));
        return Within.limit(answer, limit, clock, () -> new IllegalStateException("no answer"))
                .otherwise(failure ->
                        spokeTls.get() || isTls(failure)
                                ? Optional.of("speaks TLS, and then: " + failure.getMessage())
                                : Optional.empty())
                .onComplete(_ -> client.close());
    }

    /**
     * Whether the address belongs to this host or container. A copy with the same host name
     * resolves it to itself. Blocks while the name is resolved.
     */
    public static boolean own(String apiUrl) {
        try {
            Optional<UrlPlace> place = UrlPlace.of(URI.create(apiUrl));
            if (place.isEmpty()) {
                return false;
            }
            for (InetAddress address : InetAddress.getAllByName(place.get().host())) {
                if (address.isLoopbackAddress()
                        || NetworkInterface.getByInetAddress(address) != null) {
                    return true;
                }
            }
            return false;
        } catch (IllegalArgumentException | IOException e) {
            return false; // an invalid address isn't local
        }
    }

    /** A proxy without a backend accepts the connection but never starts TLS. */
    private static boolean isTls(Throwable failure) {
        boolean tls = false;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof ClosedChannelException
                    || SILENT.stream().anyMatch(message::contains)) {
                return false;
            }
            tls |= cause instanceof SSLException;
        }
        return tls;
    }
}
