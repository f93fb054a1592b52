package io.kumki.dcs.etcd;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One etcd server at one address. Its channel is created at first use, and again after each closed
 * or failed connection. Used only on the store's context.
 */
final class EtcdEndpoint {

    /**
     * The timeout for the server's first frame. gRPC would wait indefinitely for a server that
     * accepts a connection and stays silent.
     */
    private static final Duration LONGEST_CONNECT = Duration.ofSeconds(3);

    /** Makes a channel. */
    interface Connector {
        /**
         * @param uri the server's name, and whether it uses TLS
         */
        ManagedChannel connect(URI uri, InetAddress address);
    }

    private final URI uri;
    private final InetAddress address;
    private final Connector connector;
    private final LongSupplier nanoClock;
    private @Nullable ManagedChannel channel;
    private long madeNanos;
    private boolean everAnswered;
    private boolean answers;

    EtcdEndpoint(URI uri, InetAddress address, Connector connector, LongSupplier nanoClock) {
        this.uri = uri;
        this.address = address;
        this.connector = connector;
        this.nanoClock = nanoClock;
    }

    URI uri() {
        return uri;
    }

    InetAddress address() {
        return address;
    }

    /** Whether it ever answered; a first call pays for connecting and for loading classes. */
    boolean everAnswered() {
        return everAnswered;
    }

    /** Whether it answered the last request. */
    boolean answers() {
        return answers;
    }

    void noteAnswer() {
        everAnswered = true;
        answers = true;
    }

    void noteFailure() {
        answers = false;
    }

    /**
     * Shortens an attempt that has to connect first, so that a silent connection is replaced in
     * time.
     */
    Duration limit(Duration attempt) {
        boolean connected = channel != null && channel.getState(false) == ConnectivityState.READY;
        return connected || attempt.compareTo(LONGEST_CONNECT) < 0 ? attempt : LONGEST_CONNECT;
    }

    /** A channel that is connected, or connects at once. */
    Channel channel() {
        ManagedChannel open = channel;
        if (open != null && needsNewChannel(open)) {
            retire(open);
            open = null;
        }
        if (open == null) {
            open = connector.connect(uri, address);
            channel = open;
            madeNanos = nanoClock.getAsLong();
        }
        return open;
    }

    /**
     * gRPC would connect again by itself, but after a pause that grows to two minutes, and with the
     * certificates that were read for the first connection.
     */
    private boolean needsNewChannel(ManagedChannel open) {
        return switch (open.getState(false)) {
            case READY -> false;
            case IDLE, CONNECTING -> nanoClock.getAsLong() - madeNanos >= LONGEST_CONNECT.toNanos();
            case TRANSIENT_FAILURE, SHUTDOWN -> true;
        };
    }

    private static void retire(ManagedChannel worn) {
        if (worn.getState(false) == ConnectivityState.CONNECTING) {
            worn.shutdownNow();
        } else {
            worn.shutdown(); // a server that is shutting down may still answer earlier requests
        }
    }

    void close() {
        if (channel != null) {
            channel.shutdownNow();
            channel = null;
        }
    }

    @Override
    public String toString() {
        return MemberUrls.hasName(uri) ? uri + " (" + address.getHostAddress() + ")" : "" + uri;
    }
}
