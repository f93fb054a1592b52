package io.kumki.agent.features.pooler;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kumki.agent.postgres.socket.UnixSocketFactory;
import io.kumki.restapi.PoolerStatus;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * PgBouncer's console, through its private socket. The connection stays open. Calls block.
 *
 * <p>It speaks PostgreSQL's simple query protocol itself, because pgjdbc begins with a {@code SET}
 * that the console refuses.
 */
final class AdminConsole implements AutoCloseable {

    /** A pooler that doesn't answer in this time counts as down. */
    private static final int LIMIT_MILLIS = 3000;

    private static final int PROTOCOL_3 = 3 << 16;

    /** What follows a column's name in a row description. */
    private static final int TYPE_BYTES = 18;

    /**
     * The columns that the agent reads. Rows have no others, so this list stays complete, and a
     * test compares it with real programs. Only 1.24 and newer have {@code id}.
     */
    static final Map<String, Set<String>> COLUMNS =
            Map.of(
                    "SHOW POOLS",
                    names(
                            "database user cl_active cl_waiting sv_active sv_idle sv_used sv_tested sv_login maxwait maxwait_us"),
                    "SHOW SERVERS",
                    names("database user state close_needed link application_name"),
                    "SHOW CLIENTS",
                    names("database user addr ptr application_name id"),
                    "SHOW CONFIG",
                    names("key value"),
                    "SHOW DATABASES",
                    names("name host port paused"));

    private final Socket socket;
    private final DataInputStream in;

    AdminConsole(Path path) throws IOException {
        this(path, "pgbouncer", "pgbouncer");
    }

    /** A session in one of the server's databases, for a role that needs no password there. */
    AdminConsole(Path path, String role, String database) throws IOException {
        socket = new UnixSocketFactory(path.toString()).createSocket();
        socket.setSoTimeout(LIMIT_MILLIS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        byte[] login = ("user\0" + role + "\0database\0" + database + "\0\0").getBytes(UTF_8);
        exchange(
                "the agent's login",
                ByteBuffer.allocate(8 + login.length)
                        .putInt(8 + login.length)
                        .putInt(PROTOCOL_3)
                        .put(login));
    }

    /**
     * Returns the rows by the names of their columns, which differ between versions. A failure
     * closes the console.
     */
    List<Map<String, String>> run(String command) throws IOException {
        List<Map<String, String>> rows = run(command, command);
        Set<String> read = COLUMNS.get(command);
        if (read != null) {
            rows.forEach(row -> row.keySet().retainAll(read));
        }
        return rows;
    }

    /** For a command that is too long for an error message. */
    List<Map<String, String>> run(String what, String command) throws IOException {
        byte[] text = (command + "\0").getBytes(UTF_8);
        return exchange(
                what,
                ByteBuffer.allocate(5 + text.length)
                        .put((byte) 'Q')
                        .putInt(4 + text.length)
                        .put(text));
    }

    PoolerStatus.Counts counts() throws IOException {
        long pools = 0;
        long clients = 0;
        long waiting = 0;
        long servers = 0;
        long longest = 0;
        for (Map<String, String> pool : run("SHOW POOLS")) {
            if ("pgbouncer".equals(pool.get("database"))) {
                continue;
            }
            boolean forLogins = LoginRole.NAME.equals(pool.get("user"));
            // the only active client of that pool is the PoolerLoginCheck
            long itsClients = sum(pool, "cl_waiting") + (forLogins ? 0 : sum(pool, "cl_active"));
            long itsServers = servers(pool);
            pools += itsClients + itsServers > 0 && !forLogins ? 1 : 0;
            clients += itsClients;
            servers += itsServers;
            waiting += sum(pool, "cl_waiting");
            longest =
                    Math.max(longest, sum(pool, "maxwait") * 1000 + sum(pool, "maxwait_us") / 1000);
        }
        return new PoolerStatus.Counts(pools, clients, waiting, servers, longest);
    }

    /** Counts the server connections in a row of {@code SHOW POOLS} that have logged in. */
    static long servers(Map<String, String> pool) {
        return sum(pool, "sv_active", "sv_idle", "sv_used", "sv_tested");
    }

    /**
     * The clients' pools among the rows of {@code SHOW SERVERS}, without connections that are about
     * to close.
     */
    static Set<Privileges.Pool> pools(List<Map<String, String>> servers) {
        return servers.stream()
                .filter(row ->
                        "0".equals(row.get("close_needed"))
                                && !"new".equals(row.get("state"))
                                && !LoginRole.NAME.equals(row.get("user")))
                .map(row ->
                        new Privileges.Pool(
                                row.getOrDefault("database", ""), row.getOrDefault("user", "")))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Whether any pool is opening a server connection. */
    boolean hasLoginUnderWay() throws IOException {
        return run("SHOW POOLS").stream().anyMatch(pool -> sum(pool, "sv_login") > 0);
    }

    String get(String setting) throws IOException {
        return run("SHOW CONFIG").stream()
                .filter(row -> setting.equals(row.get("key")))
                .map(row -> row.getOrDefault("value", ""))
                .findFirst()
                .orElseThrow(() -> new IOException("PgBouncer has no setting " + setting));
    }

    /** Lasts until the next reload. */
    void set(String setting, String value) throws IOException {
        run("SET %s = '%s'".formatted(setting, value));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    private static Set<String> names(String words) {
        return Set.of(words.split(" "));
    }

    private static long sum(Map<String, String> row, String... columns) {
        return Stream.of(columns)
                .mapToLong(column -> Long.parseLong(row.getOrDefault(column, "0")))
                .sum();
    }

    private List<Map<String, String>> exchange(String what, ByteBuffer request) throws IOException {
        List<String> columns = new ArrayList<>();
        List<Map<String, String>> rows = new ArrayList<>();
        try {
            socket.getOutputStream()
                    .write(request.array(), request.arrayOffset(), request.position());
            for (int type = 0; type != 'Z'; ) {
                type = in.readByte();
                ByteBuffer body = ByteBuffer.wrap(in.readNBytes(in.readInt() - 4));
                switch (type) {
                    case 'T' -> {
                        for (int left = body.getShort(); left > 0; left--) {
                            columns.add(word(body));
                            body.position(body.position() + TYPE_BYTES);
                        }
                    }
                    case 'D' -> rows.add(row(columns, body));
                    case 'E' -> throw new IOException(message(body));
                    default -> {}
                }
            }
            return rows;
        } catch (IOException e) {
            close();
            throw new IOException(
                    "PgBouncer didn't complete "
                            + what
                            + ": "
                            + Objects.toString(e.getMessage(), "it closed the connection"),
                    e);
        }
    }

    private static Map<String, String> row(List<String> columns, ByteBuffer body) {
        Map<String, String> row = new HashMap<>();
        for (String column : columns.subList(0, body.getShort())) {
            byte[] value = new byte[Math.max(0, body.getInt())];
            body.get(value);
            row.put(column, new String(value, UTF_8));
        }
        return row;
    }

    private static String message(ByteBuffer error) {
        while (error.get() != 'M') {
            word(error);
        }
        return word(error);
    }

    private static String word(ByteBuffer body) {
        ByteArrayOutputStream word = new ByteArrayOutputStream();
        for (byte next = body.get(); next != 0; next = body.get()) {
            word.write(next);
        }
        return word.toString(UTF_8);
    }
}
