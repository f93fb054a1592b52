package io.kumki.restapi.server;

import io.kumki.restapi.http.ListeningSocket;
import io.kumki.restapi.metrics.RestMeter;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.core.http.HttpConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks the connections of one listener and closes silent ones. A connection counts as silent
 * unless a handler is working for it. At the connection limit, silent connections are closed first,
 * then those that wait for a read. Anonymous clients therefore can't lock others out.
 *
 * <p>Used on the listener's event loop only.
 */
public final class Connections {

    /** The idle timeout. Some health checkers leak connections. */
    public static final Duration SILENCE = Duration.ofSeconds(10);

    /**
     * The same before a connection's first byte. The other agents keep such a connection to watch
     * this machine, and each new one costs both sides CPU time.
     */
    static final Duration FIRST_SILENCE = Duration.ofMinutes(1);

    /** With this many open, the one silent for the longest time makes room for a new one. */
    static final int LIMIT = 1000;

    /**
     * Beyond this many pending TLS handshakes the oldest is closed. Each takes tens of kilobytes of
     * heap, and a real client finishes in milliseconds.
     */
    static final int HANDSHAKES = 100;

    /** A busy connection's idle time is reset only this often. */
    private static final long NEGLIGIBLE_NANOS = 100_000_000;

    private enum Phase {
        /** Silent, and not one byte has arrived yet. */
        UNUSED,
        SILENT,
        /** A handler is working for a client that may be anonymous. */
        READING,
        WORKING;

        boolean isSilent() {
            return this == UNUSED || this == SILENT;
        }
    }

    /**
     * The most requests that a connection may send at once. More would keep the thread from serving
     * others.
     */
    static final int PIPELINED = 16;

    /**
     * @param pass the event loop pass of the last request; {@code inPass} counts the connection's
     *     requests in it
     */
    private record State(Phase phase, long sinceNanos, long pass, int inPass) {

        /** The time until the idle timeout. */
        Duration left(long nowNanos) {
            return (phase == Phase.UNUSED ? FIRST_SILENCE : SILENCE)
                    .minusNanos(nowNanos - sinceNanos);
        }
    }

    private final RestMeter meter;

    /** In the order of their last change. */
    private final Map<Channel, State> open = new LinkedHashMap<>();

    /** Accepted and not opened yet, the oldest first. */
    private final Map<Channel, State> handshaking = new LinkedHashMap<>();

    private long pass = 1;
    private boolean passEnding;

    Connections(RestMeter meter) {
        this.meter = meter;
    }

    /** Tracks a new connection. Vert.x reports it only after the TLS handshake. */
    void accepted(Channel channel, LongSupplier nowNanos) {
        handshaking.put(channel, new State(Phase.UNUSED, nowNanos.getAsLong(), 0, 0));
        channel.pipeline()
                .addFirst(
                        new ChannelInboundHandlerAdapter() {
                            @Override
                            public void channelRead(ChannelHandlerContext context, Object bytes) {
                                used(channel, nowNanos.getAsLong());
                                context.fireChannelRead(bytes);
                                context.pipeline().remove(this);
                            }
                        });
        while (handshaking.size() > HANDSHAKES) {
            Channel oldest = handshaking.keySet().iterator().next();
            handshaking.remove(oldest);
            if (oldest.isOpen()) {
                meter.cut(RestMeter.Cut.HANDSHAKE);
                ListeningSocket.cut(oldest);
            }
        }
    }

    /** From its first byte on, a connection has only the short idle timeout. */
    private void used(Channel channel, long nowNanos) {
        handshaking.replace(channel, new State(Phase.SILENT, nowNanos, 0, 0));
        State before = open.get(channel);
        if (before != null && before.phase() == Phase.UNUSED) {
            change(channel, Phase.SILENT, nowNanos);
        }
    }

    void opened(HttpConnection connection, long nowNanos) {
        Channel channel = ListeningSocket.channel(connection);
        State arrived = handshaking.remove(channel);
        if (open.size() >= LIMIT) {
            Optional<Channel> leaving =
                    longest(Phase::isSilent).or(() -> longest(Phase.READING::equals));
            if (leaving.isEmpty()) {
                meter.cut(RestMeter.Cut.REFUSED);
                connection.close();
                return;
            }
            open.remove(leaving.get());
            meter.cut(RestMeter.Cut.CROWDED);
            ListeningSocket.cut(leaving.get());
        }
        open.put(
                channel,
                new State(arrived == null ? Phase.SILENT : arrived.phase(), nowNanos, 0, 0));
        connection.closeHandler(_ -> closed(channel));
        meter.connections(open.size());
    }

    private void closed(Channel channel) {
        open.remove(channel);
        meter.connections(open.size());
    }

    /**
     * Admits a request whose headers are complete, and restarts the idle timeout.
     *
     * @return false if the connection was closed and the request must not be answered
     */
    boolean admit(Channel channel, long nowNanos) {
        countPass(channel);
        State before = open.remove(channel);
        if (before == null) {
            return false; // already closed, but this request had been read
        }
        int inPass = before.pass() == pass ? before.inPass() + 1 : 1;
        if (inPass > PIPELINED) {
            meter.cut(RestMeter.Cut.PIPELINED);
            ListeningSocket.cut(channel);
            return false;
        }
        open.put(channel, new State(Phase.SILENT, nowNanos, pass, inPass));
        return true;
    }

    /** Starts a new pass as soon as the event loop has served the other connections. */
    private void countPass(Channel channel) {
        if (!passEnding) {
            passEnding = true;
            channel.eventLoop()
                    .execute(() -> {
                        passEnding = false;
                        pass++;
                    });
        }
    }

    /** Marks a connection whose handler is working on an unprotected request. */
    void reading(Channel channel, long nowNanos) {
        change(channel, Phase.READING, nowNanos);
    }

    /** Marks a connection that carries an authorized change or an event stream. */
    void working(Channel channel, long nowNanos) {
        change(channel, Phase.WORKING, nowNanos);
    }

    /**
     * An answer was sent, so the connection counts as silent again.
     *
     * @return false if the connection is closed
     */
    boolean answered(Channel channel, long nowNanos) {
        State before = open.get(channel);
        if (before != null
                && (before.phase() != Phase.SILENT
                        || nowNanos - before.sinceNanos() >= NEGLIGIBLE_NANOS)) {
            change(channel, Phase.SILENT, nowNanos);
        }
        return before != null;
    }

    private void change(Channel channel, Phase phase, long nowNanos) {
        State before = open.remove(channel);
        if (before != null) {
            open.put(channel, new State(phase, nowNanos, before.pass(), before.inPass()));
        }
    }

    /** Returns the time until the next connection can reach the idle timeout. */
    Duration closeSilent(long nowNanos) {
        handshaking.keySet().removeIf(channel -> !channel.isOpen());
        closeSilent(handshaking, nowNanos);
        closeSilent(open, nowNanos);
        return Stream.concat(handshaking.values().stream(), open.values().stream())
                .filter(state -> state.phase().isSilent())
                .map(state -> state.left(nowNanos))
                .min(Comparator.naturalOrder())
                .orElse(SILENCE);
    }

    private void closeSilent(Map<Channel, State> connections, long nowNanos) {
        List<Channel> leaving = new ArrayList<>();
        connections.forEach((connection, state) -> {
            if (state.phase().isSilent() && state.left(nowNanos).isNegative()) {
                leaving.add(connection);
            }
        });
        leaving.forEach(connection -> {
            meter.cut(RestMeter.Cut.SILENT);
            connections.remove(connection);
            ListeningSocket.cut(connection);
        });
    }

    private Optional<Channel> longest(Predicate<Phase> phases) {
        return open.entrySet().stream()
                .filter(entry -> phases.test(entry.getValue().phase()))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
