package io.kumki.image;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Writes numbered rows through one connection to HAProxy, and remembers what was acknowledged. */
final class ProxyWriter {

    private static final long PAUSE_MS = 20;

    private final List<Long> rows = new ArrayList<>();

    private @Nullable Thread thread;
    private volatile boolean running;
    private volatile @Nullable SQLException lastRefusal;

    /** Goes on with the row after the last one. */
    void start(int port, String role, String password) {
        stop();
        lastRefusal = null;
        running = true;
        long next = rows.isEmpty() ? 1 : rows.getLast() + 1_000_000;
        thread =
                Thread.ofPlatform()
                        .name("writer")
                        .daemon()
                        .start(() -> write(url(port, role, password), next));
    }

    static Connection connect(int port) throws SQLException {
        return DriverManager.getConnection(url(port, "postgres", ComposeProject.PASSWORD));
    }

    /** To the database with the role's name. The driver keeps its defaults. */
    private static String url(int port, String role, String password) {
        return "jdbc:postgresql://127.0.0.1:%d/%s?user=%2$s&password=%s"
                .formatted(port, role, password);
    }

    private void write(String url, long first) {
        long next = first;
        while (running) {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement()) {
                while (running) {
                    long row = next++;
                    statement.execute("INSERT INTO rows VALUES (" + row + ")");
                    acknowledged(row);
                    TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                }
            } catch (SQLException refused) {
                lastRefusal = refused;
                pause();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private static void pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void acknowledged(long row) {
        rows.add(row);
    }

    private synchronized int count() {
        return rows.size();
    }

    void awaitMoreRows() {
        int before = count();
        Await.until("more rows", Duration.ofSeconds(60), () -> count() > before + 5, this::seen);
    }

    synchronized List<String> acknowledgedRows() {
        return rows.stream().map(String::valueOf).toList();
    }

    /** The last error since the start. */
    @Nullable SQLException lastRefusal() {
        return lastRefusal;
    }

    private String seen() {
        return count() + " rows, last refusal: " + lastRefusal;
    }

    void stop() {
        running = false;
        if (thread != null) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(20));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
