package io.kumki.common.net;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/**
 * When Kumki's own connections give up a silent machine. A dead machine closes no connection, and
 * Linux would wait two hours for it. The other kernel answers the probes, so a server that is only
 * slow keeps its connection.
 *
 * @param limit how long the machine may be silent; from 12 seconds to a day
 */
public record Keepalive(Duration limit) {

    /**
     * This is PostgreSQL's default for {@code wal_sender_timeout}. A blackout of that length ends a
     * base backup anyway, and a shorter one must not discard a copy of hours.
     */
    public static final Keepalive STANDARD = new Keepalive(Duration.ofMinutes(1));

    /** Linux refuses keepalive times above about nine hours. */
    private static final long LONGEST_SECONDS = Duration.ofDays(1).toSeconds();

    private static final int PROBES = 10;

    /** The standard, or a longer limit that the user has set for the same silence. */
    public static Keepalive atLeast(Duration own) {
        return new Keepalive(
                Duration.ofSeconds(
                        Math.clamp(own.toSeconds(), STANDARD.limit.toSeconds(), LONGEST_SECONDS)));
    }

    /** The first probe comes after two of these. */
    private int intervalSeconds() {
        return (int) (limit.toSeconds() / (PROBES + 2));
    }

    /**
     * libpq's options. Linux sends no probes while sent data is unconfirmed, and then gives up
     * after about 15 minutes.
     */
    public Map<String, String> libpqProbes() {
        Map<String, String> options = new LinkedHashMap<>();
        options.put("keepalives_idle", Integer.toString(2 * intervalSeconds()));
        options.put("keepalives_interval", Integer.toString(intervalSeconds()));
        options.put("keepalives_count", Integer.toString(PROBES));
        return options;
    }

    /**
     * libpq's options that also limit unconfirmed data. They suit only a client that sends little,
     * because they also end a connection whose server doesn't read, as behind a lock.
     */
    public Map<String, String> libpqForDownloads() {
        Map<String, String> options = libpqProbes();
        options.put("tcp_user_timeout", Long.toString(limit.toMillis()));
        return options;
    }

    /** The arguments of {@code ssh}. */
    public String sshOptions() {
        return "-o ServerAliveInterval=%s -o ServerAliveCountMax=%s"
                .formatted(intervalSeconds(), PROBES + 2);
    }

    /** Gives a socket the same probes as {@link #libpqProbes}. */
    Socket applyTo(Socket socket) throws IOException {
        socket.setKeepAlive(true);
        return socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 2 * intervalSeconds())
                .setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, intervalSeconds())
                .setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
    }
}
