package io.kumki.agent.peers;

import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Overlapping attempts to connect. A new one makes up for a lost packet, and an old one may still
 * succeed over a slow link.
 */
final class ConnectionAttempts implements AutoCloseable {

    private static final Duration STEP = Duration.ofMillis(100);

    private final Selector selector;
    private final List<SocketChannel> channels = new ArrayList<>();

    ConnectionAttempts() throws IOException {
        selector = Selector.open();
    }

    /**
     * @throws IOException for a local fault, which says nothing about the other machine
     */
    void add(InetSocketAddress address) throws IOException {
        if (address.isUnresolved()) {
            throw new UnknownHostException(address.getHostString());
        }
        SocketChannel channel = SocketChannel.open();
        channels.add(channel);
        channel.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT);
        try {
            channel.connect(address);
        } catch (IOException _) {
            channel.close(); // refused, or without a route
        }
    }

    /** A connection that the caller must close; null if none is accepted within one step. */
    @Nullable SocketChannel awaitStep() throws IOException {
        Deadline end = Deadline.in(STEP);
        while (!Thread.currentThread().isInterrupted()) {
            long leftMillis = end.left().toMillis();
            for (int i = 0; i < channels.size(); i++) {
                if (isAccepted(channels.get(i))) {
                    return channels.remove(i);
                }
            }
            if (leftMillis <= 0) {
                return null;
            }
            selector.select(_ -> {}, leftMillis);
        }
        throw new InterruptedIOException();
    }

    private static boolean isAccepted(SocketChannel channel) {
        try {
            return channel.isOpen() && channel.finishConnect();
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        selector.close();
        for (SocketChannel channel : channels) {
            channel.close();
        }
    }
}
