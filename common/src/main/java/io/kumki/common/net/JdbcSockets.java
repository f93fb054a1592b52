package io.kumki.common.net;

import io.kumki.common.tls.HostVerifier;
import io.kumki.common.tls.LibpqTls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Properties;
import javax.net.SocketFactory;

/**
 * Gives pgjdbc sockets with {@link Keepalive#STANDARD}, because it has no options for the times.
 */
public final class JdbcSockets extends SocketFactory {

    /** Sets the keepalives and the TLS rules that each of Kumki's connections over TCP needs. */
    public static void configure(Properties connection) {
        connection.setProperty("socketFactory", JdbcSockets.class.getName());
        connection.setProperty("tcpKeepAlive", "true");
        connection.setProperty("sslfactory", LibpqTls.class.getName());
        connection.setProperty("sslhostnameverifier", HostVerifier.class.getName());
    }

    @Override
    public Socket createSocket() throws IOException {
        return Keepalive.STANDARD.applyTo(new Socket());
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return Keepalive.STANDARD.applyTo(new Socket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
            throws IOException {
        return Keepalive.STANDARD.applyTo(new Socket(host, port, local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return Keepalive.STANDARD.applyTo(new Socket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
            throws IOException {
        return Keepalive.STANDARD.applyTo(new Socket(host, port, local, localPort));
    }
}
