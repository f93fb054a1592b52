package io.kumki.dcs.etcd;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.naming.Context;

/**
 * A name server on loopback with SRV records and addresses. While it is open, JNDI asks it instead
 * of the system's.
 */
public final class TestNameServer implements AutoCloseable {

    private static final int HEADER = 12;
    private static final int A = 1;
    private static final int AAAA = 28;
    private static final int SRV = 33;
    private static final int NO_SUCH_NAME = 3;

    private final DatagramSocket socket;
    private final Map<String, List<String>> records = new ConcurrentHashMap<>();
    private final Map<String, Integer> errors = new ConcurrentHashMap<>();
    private final List<String> asked = new CopyOnWriteArrayList<>();

    public TestNameServer() throws IOException {
        socket = new DatagramSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        System.setProperty(Context.PROVIDER_URL, "dns://127.0.0.1:" + socket.getLocalPort());
        Thread.ofVirtual().start(this::serve);
    }

    /**
     * @param values {@code PRIORITY WEIGHT PORT HOST}, or an address
     */
    public void put(String name, String... values) {
        records.put(name, List.of(values));
    }

    /** Questions for the name get this response code of RFC 1035. */
    public void fail(String name, int code) {
        errors.put(name, code);
    }

    /** All names that were asked for, in order. */
    List<String> asked() {
        return asked;
    }

    private void serve() {
        byte[] buffer = new byte[512];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
            try {
                socket.receive(packet);
                byte[] answer = answer(Arrays.copyOf(buffer, packet.getLength()));
                socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
            } catch (IOException e) {
                if (!socket.isClosed()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private byte[] answer(byte[] query) throws IOException {
        StringBuilder name = new StringBuilder();
        int at = HEADER;
        while (query[at] != 0) {
            name.append(name.isEmpty() ? "" : ".")
                    .append(new String(query, at + 1, query[at], StandardCharsets.US_ASCII));
            at += query[at] + 1;
        }
        int questionEnd = at + 5;
        asked.add(name.toString());
        int type = query[at + 2];
        List<String> found =
                records.getOrDefault(name.toString(), List.of()).stream()
                        .filter(record -> typeOf(record) == type)
                        .toList();
        int code = records.containsKey(name.toString()) ? 0 : NO_SUCH_NAME;

        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write(query, 0, 2); // the query's id
        out.writeShort(0x8580 | errors.getOrDefault(name.toString(), code));
        out.writeShort(1);
        out.writeShort(found.size());
        out.writeInt(0);
        out.write(query, HEADER, questionEnd - HEADER);
        for (String record : found) {
            byte[] data =
                    type == SRV ? service(record) : InetAddress.ofLiteral(record).getAddress();
            out.writeShort(0xC000 | HEADER); // the name of the question
            out.writeShort(type);
            out.writeShort(1);
            out.writeInt(0);
            out.writeShort(data.length);
            out.write(data);
        }
        return bytes.toByteArray();
    }

    private static int typeOf(String record) {
        return record.contains(" ") ? SRV : record.contains(":") ? AAAA : A;
    }

    private static byte[] service(String record) {
        String[] fields = record.split(" ", 4);
        byte[] host = encoded(fields[3]);
        ByteBuffer data = ByteBuffer.allocate(6 + host.length);
        for (int i = 0; i < 3; i++) {
            data.putShort((short) Integer.parseInt(fields[i]));
        }
        return data.put(host).array();
    }

    private static byte[] encoded(String host) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (String label : host.split("\\.", -1)) {
            if (!label.isEmpty()) { // "." alone has none
                bytes.write(label.length());
                bytes.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
            }
        }
        bytes.write(0);
        return bytes.toByteArray();
    }

    @Override
    public void close() {
        System.clearProperty(Context.PROVIDER_URL);
        socket.close();
    }
}
