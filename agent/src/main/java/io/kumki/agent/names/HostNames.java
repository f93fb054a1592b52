package io.kumki.agent.names;

import io.kumki.common.background.Background;
import io.kumki.config.HostPort;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Puts {@link LastAddresses} in front of every lookup of this process, including those of the
 * PostgreSQL driver. Java finds this class as a service. Its state is static, like Java's own
 * cache.
 */
public final class HostNames extends InetAddressResolverProvider {

    private static final LastAddresses ADDRESSES = new LastAddresses(Denials::denied);

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver system = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                return ADDRESSES
                        .of(host, () -> system.lookupByName(host, policy).toList())
                        .stream();
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return system.lookupByAddress(address);
            }
        };
    }

    @Override
    public String name() {
        return "kumki";
    }

    /** Vert.x would look the host up on the event loop. The request keeps the name for TLS. */
    public static Future<HttpClientRequest> open(
            Vertx vertx, HttpClient client, RequestOptions request) {
        String host = request.getHost();
        if (host == null || host.isEmpty() || isAddress(host)) {
            // Vert.x throws at some addresses, such as one without a host, instead of failing
            return Future.succeededFuture(request).compose(client::request);
        }
        return Future.fromCompletionStage(
                        Background.platform("name-wait")
                                .call(() -> InetAddress.getByName(host))
                                .toCompletionStage(),
                        vertx.getOrCreateContext())
                // Vert.x would look a name up again, and keep that address while it is in use
                .map(address ->
                        SocketAddress.inetSocketAddress(
                                request.getPort(), HostPort.inUrl(address.getHostAddress())))
                .compose(server -> client.request(request.setServer(server)));
    }

    /** Begins a lookup, so that the address is known if the name server fails later. */
    public static Future<Void> refresh(String host) {
        return isAddress(host)
                ? Future.succeededFuture()
                : Background.platform("name-wait").run(() -> InetAddress.getAllByName(host));
    }

    /** Empty for an address, and for a name that has none. Doesn't block. */
    public static Optional<List<InetAddress>> last(String host) {
        return ADDRESSES.last(host);
    }

    /** Whether the host's address may belong to another machine by now. Doesn't block. */
    public static boolean inDoubt(String host) {
        return ADDRESSES.inDoubt(host);
    }

    public static boolean isAddress(String host) {
        return host.contains(":") || host.matches("[0-9.]+");
    }
}
