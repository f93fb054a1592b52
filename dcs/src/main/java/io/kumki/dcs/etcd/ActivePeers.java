package io.kumki.dcs.etcd;

import io.kumki.dcs.cluster.UrlPlace;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Reads to which other servers an etcd server is connected. Two followers need their connection
 * only after etcd's leader is lost, so no request tests it. etcd reports it only in {@code
 * /metrics}, at most 5 s late.
 */
final class ActivePeers {
    private static final int LIMIT_MILLIS = 2_000;

    /** etcd's metrics have about 200 kB. */
    private static final int MAX_BYTES = 1 << 20;

    private static final Pattern SERIES =
            Pattern.compile(
                    "\netcd_network_active_peers\\{Local=\"(\\p{XDigit}+)\",Remote=\"(\\p{XDigit}+)\"} [1-9]");

    private ActivePeers() {}

    /**
     * Blocks. Returns the server's ID with those of its peers, or nothing if it reports no peer.
     */
    static Map<Long, Set<Long>> read(URI uri, InetAddress address, Optional<SslContext> tls)
            throws IOException {
        return SERIES.matcher(metrics(uri, address, tls))
                .results()
                .collect(
                        Collectors.groupingBy(
                                series -> Long.parseUnsignedLong(series.group(1), 16),
                                Collectors.mapping(
                                        series -> Long.parseUnsignedLong(series.group(2), 16),
                                        Collectors.toSet())));
    }

    /**
     * Adds the connections that a read has just used. etcd keeps calling a restarted peer inactive
     * if an earlier attempt to reach it times out after its return.
     *
     * @param leaders the leader of each server that has answered a linearizable read
     */
    static Map<Long, Set<Long>> withProven(Map<Long, Set<Long>> reported, Map<Long, Long> leaders) {
        Map<Long, Set<Long>> links = new TreeMap<>();
        reported.forEach((server, peers) -> links.put(server, new TreeSet<>(peers)));
        leaders.forEach((server, leader) -> {
            Optional.ofNullable(links.get(server)).ifPresent(peers -> peers.add(leader));
            Optional.ofNullable(links.get(leader)).ifPresent(peers -> peers.add(server));
        });
        return links;
    }

    private static String metrics(URI uri, InetAddress address, Optional<SslContext> tls)
            throws IOException {
        UrlPlace place = UrlPlace.of(uri).orElseThrow();
        try (Socket plain = new Socket()) {
            plain.connect(
                    new InetSocketAddress(address, place.port().orElse(EtcdConfig.DEFAULT_PORT)),
                    LIMIT_MILLIS);
            plain.setSoTimeout(LIMIT_MILLIS);
            try (Socket socket = tls.isPresent() ? secure(plain, place.host(), tls.get()) : plain) {
                String request =
                        "GET /metrics HTTP/1.0\r\nHost: "
                                + uri.getRawAuthority()
                                + "\r\nAccept-Encoding: gzip\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                return decode(socket.getInputStream().readNBytes(MAX_BYTES));
            }
        }
    }

    private static Socket secure(Socket plain, String host, SslContext tls) throws IOException {
        SSLSocket socket =
                (SSLSocket)
                        ((JdkSslContext) tls)
                                .context()
                                .getSocketFactory()
                                .createSocket(plain, host, plain.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static String decode(byte[] answer) throws IOException {
        String text = new String(answer, StandardCharsets.ISO_8859_1);
        if (!text.contains("\r\nContent-Encoding: gzip\r\n")) {
            return text;
        }
        int body = text.indexOf("\r\n\r\n") + 4;
        try (InputStream unpacked =
                new GZIPInputStream(new ByteArrayInputStream(answer, body, answer.length - body))) {
            return new String(unpacked.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1);
        }
    }
}
