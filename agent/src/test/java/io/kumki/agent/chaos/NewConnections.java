package io.kumki.agent.chaos;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Logs in five times a second through HAProxy, from the moment of a fault. No login may fail. */
final class NewConnections {

    private static final int COUNT = 25;
    private static final Duration INTERVAL = Duration.ofMillis(200);

    private final List<Thread> logins = new ArrayList<>();
    private final Queue<SQLException> failures = new ConcurrentLinkedQueue<>();

    NewConnections(String url) {
        for (int i = 0; i < COUNT; i++) {
            Duration delay = INTERVAL.multipliedBy(i);
            logins.add(Thread.ofPlatform().daemon().start(() -> logIn(url, delay)));
        }
    }

    private void logIn(String url, Duration delay) {
        ChaosCluster.pause(delay);
        try {
            Client.connect(url).close();
        } catch (SQLException e) {
            failures.add(e);
        }
    }

    void requireNoFailure() {
        ChaosCluster.require(
                "the end of all logins",
                TableTrial.CUT_OFF_AT,
                () -> logins.stream().noneMatch(Thread::isAlive));
        String result = failures.size() + " of " + COUNT + " new connections failed on port 5000";
        if (!failures.isEmpty()) {
            throw new IllegalStateException(result, failures.peek());
        }
        System.out.println(result);
    }
}
