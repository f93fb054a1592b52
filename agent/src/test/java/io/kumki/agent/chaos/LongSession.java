package io.kumki.agent.chaos;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;

/** One session that repeats a statement every 20 ms. It has no time limit, and never reconnects. */
final class LongSession {

    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final Duration LAST_ANSWER = Duration.ofSeconds(30);

    /**
     * @param failure what ended the session or failed its statement
     */
    record Outcome(Duration longestWait, Optional<String> failure) {}

    private final Thread thread;
    private volatile boolean running = true;
    private volatile Outcome outcome = new Outcome(Duration.ZERO, Optional.empty());

    LongSession(String url, String sql) throws SQLException {
        Connection connection = Client.connect(url);
        connection.setNetworkTimeout(Runnable::run, 0);
        thread = Thread.ofPlatform().daemon().start(() -> repeat(connection, sql));
    }

    /** Waits for the answer to the last statement. */
    Outcome end() {
        running = false;
        return ChaosCluster.await(LAST_ANSWER, () -> !thread.isAlive())
                ? outcome
                : new Outcome(LAST_ANSWER, Optional.of("a statement got no answer"));
    }

    private void repeat(Connection connection, String sql) {
        Duration longest = Duration.ZERO;
        try (connection;
                Statement statement = connection.createStatement()) {
            for (; running; ChaosCluster.pause(PAUSE)) {
                long sent = System.nanoTime();
                statement.execute(sql);
                longest = Duration.ofNanos(Math.max(longest.toNanos(), System.nanoTime() - sent));
                // a commit whose wait for the standbys was broken off is answered with a warning
                SQLWarning warning = statement.getWarnings();
                if (warning != null) {
                    throw warning;
                }
            }
            outcome = new Outcome(longest, Optional.empty());
        } catch (SQLException e) {
            outcome =
                    new Outcome(longest, Optional.of(ChaosCluster.clock() + " " + e.getMessage()));
        }
    }
}
