package io.kumki.restapi.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Direct access to the listening socket. Vert.x closes it only after the event loop has closed all
 * connections. If that thread hung, the port would stay in use.
 */
public final class ListeningSocket {

    private final AtomicReference<@Nullable Channel> socket = new AtomicReference<>();

    /** Called by the transport before the socket is bound. */
    public void listening(Channel listening) {
        socket.set(listening);
    }

    /** Closes at once. A graceful close would wait until the client has read everything. */
    public static void cut(HttpConnection connection) {
        cut(channel(connection));
    }

    public static void cut(Channel connection) {
        ChannelFuture _ = connection.close();
    }

    public static Channel channel(HttpConnection connection) {
        if (connection instanceof HttpServerConnection accepted) {
            return accepted.channelHandlerContext().channel();
        }
        throw new IllegalStateException("not a Vert.x connection: " + connection.getClass());
    }

    /** Completes at once if there is none. */
    public Future<Void> close() {
        Channel listening = socket.get();
        if (listening == null) {
            return Future.succeededFuture();
        }
        Promise<Void> closed = Promise.promise();
        listening.close().addListener(_ -> closed.tryComplete());
        return closed.future();
    }
}
