package io.kumki.agent.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes a row every 20 ms, and connects again after an error. It has only the timeouts of its URL.
 */
final class Client {

    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final Duration AFTER_LOGOUT = Duration.ofMillis(100);
    private static final String READ_ONLY = "25006";
    private static final AtomicLong IDS = new AtomicLong();

    /**
     * @param session counts this client's attempts to connect, from 1
     */
    record Commit(long id, long answeredNanos, long session) {}

    private interface Session {
        void run(Client client) throws SQLException, IOException;
    }

    private final Queue<Commit> commits = new ConcurrentLinkedQueue<>();
    private final AtomicLong sessions = new AtomicLong();
    private volatile boolean running = true;

    private Client(Session session) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    while (running) {
                        try {
                            sessions.incrementAndGet();
                            session.run(this);
                        } catch (SQLException | IOException _) {
                            ChaosCluster.pause(PAUSE); // the outage that is being measured
                        }
                    }
                });
    }

    static String url(ChaosNode node, int port) {
        return "jdbc:postgresql://" + node.address() + ":" + port + "/postgres?socketTimeout=120";
    }

    static Connection connect(String url) throws SQLException {
        return DriverManager.getConnection(url, "app", ChaosNode.PASSWORD);
    }

    static Client jdbc(String url) {
        return new Client(client -> client.overJdbc(url, Integer.MAX_VALUE));
    }

    /** It logs in again after each row, as a script does. */
    static Client jdbcWithNewSessions(String url) {
        return new Client(client -> client.overJdbc(url, 1));
    }

    static Client libpq(String url) {
        return new Client(client -> client.overPsql(url));
    }

    List<Commit> commits() {
        return List.copyOf(commits);
    }

    void stop() {
        running = false;
    }

    /** A few rows fill a page, so that a full volume stops the writes. */
    private static String insert(long id) {
        return "INSERT INTO chaos VALUES (" + id + ", '', repeat('x', 1500))";
    }

    private void overJdbc(String url, int rows) throws SQLException {
        try (Connection connection = connect(url);
                Statement statement = connection.createStatement()) {
            for (int written = 0; running && written < rows; ChaosCluster.pause(PAUSE)) {
                written += write(statement) ? 1 : 0;
            }
        }
        ChaosCluster.pause(AFTER_LOGOUT);
    }

    private boolean write(Statement statement) throws SQLException {
        long id = IDS.incrementAndGet();
        try {
            statement.execute(insert(id));
        } catch (SQLException e) {
            if (READ_ONLY.equals(e.getSQLState())) {
                return false;
            }
            throw e;
        }
        if (statement.getWarnings() == null) {
            commits.add(new Commit(id, System.nanoTime(), sessions.get()));
        }
        return true;
    }

    private void overPsql(String url) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(ChaosNode.binDir() + "/psql", "-XAt", url)
                        .redirectErrorStream(true);
        builder.environment().put("PGPASSWORD", ChaosNode.PASSWORD);
        Process psql = builder.start();
        try (var in = psql.outputWriter(UTF_8);
                var out = psql.inputReader(UTF_8)) {
            while (running) {
                long id = IDS.incrementAndGet();
                in.write(insert(id) + ";\n");
                in.flush();
                String answer = out.readLine();
                if (!"INSERT 0 1".equals(answer)) {
                    throw new IOException(answer);
                }
                commits.add(new Commit(id, System.nanoTime(), sessions.get()));
                ChaosCluster.pause(PAUSE);
            }
        } finally {
            psql.destroyForcibly();
        }
    }
}
