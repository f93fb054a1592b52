package io.kumki.agent.features.pooler;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What is wrong with the pooler now. Each problem is logged when it appears. On any thread. */
final class Problems {

    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);

    private record Problem(String shown, String logged) {}

    private final Map<String, Problem> byTopic = new ConcurrentSkipListMap<>();

    @FunctionalInterface
    interface Work {
        void run() throws IOException, SQLException, InterruptedException;
    }

    /** Returns whether it succeeded. A failure is the topic's problem until the next success. */
    boolean attempt(String topic, Work work) {
        try {
            work.run();
            clear(topic);
            return true;
        } catch (IOException | SQLException | RuntimeException | Error e) {
            failed(topic, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    /** The failure is the topic's problem until the next success. */
    void failed(String topic, Throwable failure) {
        boolean explainsItself =
                failure instanceof SQLException
                        || failure instanceof IOException
                                && !(failure instanceof FileSystemException);
        String text = topic + ": " + (explainsItself ? failure.getMessage() : failure.toString());
        put(topic, new Problem(text, text));
    }

    /**
     * A problem while there are details. Only the log has them, because they name roles and
     * networks.
     */
    void list(String summary, List<String> details) {
        if (details.isEmpty()) {
            clear(summary);
        } else {
            put(
                    summary,
                    new Problem(
                            summary + "; see the agent's log",
                            summary + ": " + String.join("; ", details)));
        }
    }

    void clear(String topic) {
        byTopic.remove(topic);
    }

    List<String> all() {
        return byTopic.values().stream().map(Problem::shown).toList();
    }

    /** The topic's entry in {@link #all}. */
    Optional<String> about(String topic) {
        return Optional.ofNullable(byTopic.get(topic)).map(Problem::shown);
    }

    private void put(String topic, Problem problem) {
        if (!problem.equals(byTopic.put(topic, problem))) {
            LOG.atWarn().addKeyValue("reason", problem.logged()).log("the pooler needs attention");
        }
    }
}
