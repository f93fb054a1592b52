package io.kumki.restapi.server;

import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.ListeningSocket;
import io.kumki.restapi.metrics.RestMeter;
import io.kumki.restapi.probes.ProbeRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Answers repeated probes below the HTTP layer, at about a third of the router's CPU time. The goal
 * of 20,000 requests/s on two cores depends on that; {@code bench/run --rest} measures both paths.
 *
 * <ol>
 *   <li>The bytes that were read must equal the connection's last request, or be exactly one {@link
 *       ProbeRequest}.
 *   <li>The answer comes from the current snapshot and clock. Only its encoding is cached.
 *   <li>Any other input hands the connection to the HTTP layer permanently. So no request is split
 *       between the layers, and answers stay in order.
 * </ol>
 *
 * <p>One for each connection, on the listener's event loop.
 */
final class FastProbes extends ChannelInboundHandlerAdapter {

    /** The longest request that is kept for a connection. Probes are shorter. */
    static final int LONGEST = 512;

    private final Routes routes;
    private final Connections connections;
    private final NodeView view;
    private final RestMeter meter;
    private ByteBuf lastBytes = Unpooled.EMPTY_BUFFER;
    private @Nullable LongFunction<Future<Answer>> lastAnswers;
    private boolean waiting;

    FastProbes(Routes routes, Connections connections, NodeView view, RestMeter meter) {
        this.routes = routes;
        this.connections = connections;
        this.view = view;
        this.meter = meter;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (waiting) {
            // reading is paused while an answer is pending, so this client sent too much
            ReferenceCountUtil.release(message);
            ListeningSocket.cut(context.channel());
            return;
        }
        long nowNanos = view.nowNanos();
        Future<Answer> answer = message instanceof ByteBuf bytes ? answer(bytes, nowNanos) : null;
        if (answer == null) {
            leave(context, message);
        } else if (answer.isComplete()) {
            answered(context, message, answer, nowNanos);
        } else {
            await(context, message, answer, nowNanos);
        }
    }

    /** Null if the HTTP layer must handle the request. */
    private @Nullable Future<Answer> answer(ByteBuf bytes, long nowNanos) {
        LongFunction<Future<Answer>> answers = recognized(bytes);
        if (answers == null || routes.seesEveryRequest()) {
            return null;
        }
        try {
            return answers.apply(nowNanos);
        } catch (RuntimeException e) {
            return Future.failedFuture(e); // the router repeats the request and logs the failure
        }
    }

    private @Nullable LongFunction<Future<Answer>> recognized(ByteBuf bytes) {
        if (!bytes.equals(lastBytes)) {
            if (bytes.readableBytes() > LONGEST) {
                return null;
            }
            byte[] copy = new byte[bytes.readableBytes()];
            bytes.getBytes(bytes.readerIndex(), copy);
            lastAnswers = ProbeRequest.recognize(copy).map(routes::answers).orElse(null);
            lastBytes = Unpooled.wrappedBuffer(copy);
        }
        return lastAnswers;
    }

    private void answered(
            ChannelHandlerContext context,
            Object message,
            AsyncResult<Answer> answer,
            long nowNanos) {
        if (answer.succeeded()
                && answer.result() instanceof Answer.Document document
                && connections.answered(context.channel(), nowNanos)) {
            ReferenceCountUtil.release(message);
            meter.answeredFromCache();
            ChannelFuture _ =
                    context.writeAndFlush(
                            routes.bytes(document).retainedDuplicate(), context.voidPromise());
            pauseIfBlocked(context.channel());
        } else {
            leave(context, message);
        }
    }

    /** Stops reading from a client that doesn't read its answers. */
    private static void pauseIfBlocked(Channel channel) {
        if (!channel.isWritable()) {
            channel.config().setAutoRead(false);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (context.channel().isWritable() && !waiting) {
            context.channel().config().setAutoRead(true);
        }
        context.fireChannelWritabilityChanged();
    }

    /** Waits while another thread observes the server. */
    private void await(
            ChannelHandlerContext context, Object message, Future<Answer> answer, long nowNanos) {
        waiting = true;
        context.channel().config().setAutoRead(false);
        connections.reading(context.channel(), nowNanos);
        answer.onComplete(result ->
                context.executor()
                        .execute(() -> {
                            waiting = false;
                            answered(context, message, result, view.nowNanos());
                            if (context.channel().isWritable()) {
                                context.channel().config().setAutoRead(true);
                            }
                        }));
    }

    /** Hands the connection to the HTTP layer permanently. */
    private void leave(ChannelHandlerContext context, Object message) {
        if (context.isRemoved()) { // closed while the answer was pending
            ReferenceCountUtil.release(message);
            return;
        }
        context.channel().config().setAutoRead(true);
        context.pipeline().remove(this);
        context.fireChannelRead(message);
        context.fireChannelReadComplete();
    }

    /** The HTTP layer has read nothing. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {}
}
