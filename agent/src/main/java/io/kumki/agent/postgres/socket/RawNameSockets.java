package io.kumki.agent.postgres.socket;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import javax.net.SocketFactory;

/**
 * Lets pgjdbc log in to a database whose name isn't UTF-8, for which it has no option. The driver
 * gets a stand-in of the same length, which the socket replaces in the first message. So the
 * connection can't be encrypted, and must stay on this machine.
 */
public final class RawNameSockets extends SocketFactory {

    private static final String NAME = "kumki.rawName";
    private static final String KEY = "\0database\0";

    private final Properties connection;

    /** Called by pgjdbc for each connection. */
    public RawNameSockets(Properties connection) {
        this.connection = connection;
    }

    /**
     * Prepares a connection's properties, and returns the name for its URL.
     *
     * @param bytes the name, with one character for each byte
     * @param host or the directory of a unix socket
     * @throws IOException if the connection may need encryption
     */
    public static String configure(Properties connection, String bytes, String host)
            throws IOException {
        if (connection.getProperty("sslmode", "").matches("require|verify-.*")
                || connection.getProperty("gssEncMode", "").equals("require")
                || !host.startsWith("/") && !isLocal(InetAddress.getByName(host))) {
            throw new IOException(
                    "its name isn't UTF-8, so only a local login without TLS can reach it. Give it a name of ASCII characters, or set postgresql.use_unix_socket: true");
        }
        connection.setProperty("socketFactory", RawNameSockets.class.getName());
        connection.setProperty("sslmode", "disable");
        connection.setProperty("gssEncMode", "disable");
        connection.setProperty(NAME, bytes);
        return standIn(bytes);
    }

    private static boolean isLocal(InetAddress address) throws IOException {
        return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    }

    private static String standIn(String bytes) {
        return "_".repeat(bytes.length());
    }

    private OutputStream renaming(OutputStream socket) {
        String name = connection.getProperty(NAME, "");
        return new FilterOutputStream(socket) {
            private boolean renamed;

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (renamed) {
                    out.write(bytes, offset, length);
                    return;
                }
                String login = new String(bytes, offset, length, StandardCharsets.ISO_8859_1);
                if (!login.contains(KEY + standIn(name))) {
                    throw new IOException("the driver's first message has no database");
                }
                renamed = true;
                out.write(
                        login.replace(KEY + standIn(name), KEY + name)
                                .getBytes(StandardCharsets.ISO_8859_1));
            }
        };
    }

    @Override
    public Socket createSocket() throws IOException {
        String path = connection.getProperty("socketFactoryArg");
        return path != null
                ? UnixSocket.connected(path, this::renaming)
                : new Socket() {
                    @Override
                    public OutputStream getOutputStream() throws IOException {
                        return renaming(super.getOutputStream());
                    }
                };
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        Socket socket = createSocket();
        socket.connect(new InetSocketAddress(host, port));
        return socket;
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return createSocket(InetAddress.getByName(host), port);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
            throws IOException {
        return createSocket(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
            throws IOException {
        return createSocket(host, port);
    }
}
