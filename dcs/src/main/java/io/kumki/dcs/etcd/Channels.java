package io.kumki.dcs.etcd;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kumki.dcs.cluster.UrlPlace;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.TimeUnit;

/** Creates gRPC channels on Vert.x's event loops, so that no second set of threads is needed. */
final class Channels {

    /** Three times a cluster with everything at its limit. More wouldn't fit an agent's heap. */
    static final int MAX_ANSWER_BYTES = 16 << 20;

    /** gRPC's initial size. It is fixed, because tuning it costs a ping after each answer. */
    private static final int WINDOW_BYTES = 1 << 20;

    /** Short, because a failed attempt is followed by another one. */
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    /** gRPC's minimum; finds a peer that died silently under an idle watch. */
    private static final int PING_SECONDS = 10;

    private static final int PING_TIMEOUT_SECONDS = 3;

    private final EventLoopGroup loops;
    private TlsFiles tls;

    Channels(Vertx vertx, TlsFiles tls) {
        this.loops = ((VertxInternal) vertx).nettyEventLoopGroup();
        this.tls = tls;
    }

    /** Applies to all later channels. */
    void use(TlsFiles newTls) {
        tls = newTls;
    }

    TlsFiles tls() {
        return tls;
    }

    ManagedChannel connect(URI endpoint, InetAddress address) {
        UrlPlace place = UrlPlace.of(endpoint).orElseThrow();
        int port = place.port().orElse(EtcdConfig.DEFAULT_PORT);
        NettyChannelBuilder builder =
                NettyChannelBuilder.forAddress(new InetSocketAddress(address, port))
                        .overrideAuthority(authority(endpoint, place))
                        .directExecutor()
                        .disableRetry()
                        .disableServiceConfigLookUp()
                        .maxInboundMessageSize(MAX_ANSWER_BYTES)
                        .flowControlWindow(WINDOW_BYTES)
                        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS);
        if (loops instanceof IoEventLoopGroup group && group.isIoType(NioIoHandler.class)) {
            builder.eventLoopGroup(loops).channelType(NioSocketChannel.class);
        }
        if ("https".equals(endpoint.getScheme())) {
            builder.sslContext(tls.current());
        } else {
            builder.usePlaintext();
        }
        return builder.build();
    }

    /** The name that TLS verifies. gRPC takes a port only beside a name that Java's URLs allow. */
    private static String authority(URI endpoint, UrlPlace place) {
        return endpoint.getHost() == null ? place.host() : endpoint.getRawAuthority();
    }
}
