package io.kumki.common.tls;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/**
 * Fetches the certificates that a port shows, its own first. It works even if they have expired, or
 * the server refuses this client. Nothing is verified, and nothing is sent after the handshake.
 * Calls block.
 */
public final class ServedChain {

    private static final byte[] POSTGRES_SSL_REQUEST = HexFormat.of().parseHex("0000000804d2162f");

    private ServedChain() {}

    /**
     * For etcd and the REST API.
     *
     * @param own shown if the server asks for it, which saves a warning in the server's log
     * @param limit for the connection, and for each answer
     * @throws IOException if the port showed no certificate
     */
    public static List<X509Certificate> of(
            String host, int port, Optional<TlsIdentity> own, Duration limit) throws IOException {
        try (Socket socket = new Socket()) {
            connect(socket, host, port, limit);
            return handshake(socket, host, own);
        }
    }

    /** For PostgreSQL and PgBouncer, which must first be asked for TLS. */
    public static List<X509Certificate> ofPostgres(String host, int port, Duration limit)
            throws IOException {
        try (Socket socket = new Socket()) {
            connect(socket, host, port, limit);
            socket.getOutputStream().write(POSTGRES_SSL_REQUEST);
            if (socket.getInputStream().read() != 'S') {
                throw new IOException("the server doesn't offer TLS");
            }
            return handshake(socket, host, Optional.empty());
        }
    }

    private static void connect(Socket socket, String host, int port, Duration limit)
            throws IOException {
        socket.connect(new InetSocketAddress(host, port), (int) limit.toMillis());
        socket.setSoTimeout((int) limit.toMillis());
    }

    private static List<X509Certificate> handshake(
            Socket socket, String host, Optional<TlsIdentity> own) throws IOException {
        Witness witness = new Witness();
        try (SSLSocket tls =
                (SSLSocket)
                        context(own, witness)
                                .getSocketFactory()
                                .createSocket(socket, host, socket.getPort(), true)) {
            tls.startHandshake();
            // a close with unread data resets the connection, which servers log
            tls.shutdownOutput();
            tls.getInputStream().read();
        } catch (IOException e) {
            if (witness.chain.isEmpty()) {
                throw e;
            }
        }
        return witness.chain;
    }

    /** Always a new one, because a resumed session shows no certificate. */
    private static SSLContext context(Optional<TlsIdentity> own, Witness witness)
            throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    own.map(identity -> identity.keyManagers().getKeyManagers()).orElse(null),
                    new TrustManager[] {witness},
                    null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("can't set up TLS: " + e.getMessage(), e);
        }
    }

    private static final class Witness extends ServerTrust.AnyServer {
        private List<X509Certificate> chain = List.of();

        @Override
        public void checkServerTrusted(X509Certificate[] shown, String type, Socket socket) {
            chain = List.of(shown);
        }
    }
}
