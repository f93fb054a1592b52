package io.kumki.agent.chaos;

import io.kumki.agent.chaos.StaleAnswers.Answer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Reads from every server, and keeps the answers that it gives as a primary. Each server has three
 * readers, one of each {@link Habit}.
 */
final class Readers implements AutoCloseable {

    private static final Duration READ_PAUSE = Duration.ofMillis(20);
    private static final Duration LOGIN_PAUSE = Duration.ofMillis(400);

    /** Longer than any fault, so that a session is still there when a held server continues. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final String TIMELINE =
            "SELECT " + Writers.TIMELINE + " WHERE NOT pg_is_in_recovery()";

    private enum Habit {
        KEEPS_READING,
        /**
         * Its session is idle until a new primary answers. The busy session is stuck in an earlier
         * query by then, so only this one shows whether a held server answers before it ends.
         */
        READS_AFTER_A_FAILOVER,
        LOGS_IN_FOR_EACH_READ
    }

    private final List<ChaosNode> nodes;
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private final Set<String> reigns = ConcurrentHashMap.newKeySet();
    private volatile boolean running = true;

    Readers(List<ChaosNode> nodes) {
        this.nodes = nodes;
        for (ChaosNode node : nodes) {
            for (Habit habit : Habit.values()) {
                Thread.ofPlatform()
                        .daemon()
                        .start(() -> {
                            for (; running; ChaosCluster.pause(LOGIN_PAUSE)) {
                                session(node, habit);
                            }
                        });
            }
        }
    }

    List<Answer> answers() {
        return List.copyOf(answers);
    }

    /** Counts the stale answers so far. Empty if there are no servers to read. */
    OptionalInt countStale() {
        if (nodes.isEmpty()) {
            return OptionalInt.empty();
        }
        if (answers.isEmpty()) {
            throw new IllegalStateException("no primary answered a read");
        }
        return OptionalInt.of(StaleAnswers.count(StaleAnswers.find(answers(), List.of())));
    }

    @Override
    public void close() {
        running = false;
    }

    private void session(ChaosNode node, Habit habit) {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, (int) PATIENCE.toMillis());
            int known = reigns.size();
            read(node, statement);
            while (running && habit != Habit.LOGS_IN_FOR_EACH_READ) {
                ChaosCluster.pause(READ_PAUSE);
                if (habit == Habit.KEEPS_READING || reigns.size() > known) {
                    known = reigns.size();
                    read(node, statement);
                }
            }
        } catch (SQLException _) {
            return; // a server that doesn't answer isn't stale
        }
    }

    private void read(ChaosNode node, Statement statement) throws SQLException {
        long sent = System.nanoTime();
        try (ResultSet rows = statement.executeQuery(TIMELINE)) {
            if (rows.next()) {
                Answer answer = new Answer(node.name, rows.getString(1), sent, System.nanoTime());
                answers.add(answer);
                reigns.add(answer.reign());
            }
        }
    }
}
