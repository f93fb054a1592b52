package io.kumki.restapi;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** The clients' transactions that stand in the way of a planned change. On any thread. */
public interface Transactions {

    /** The oldest long transactions on the local server. Fails if the server doesn't answer. */
    Future<List<Session>> open();

    /** The oldest transactions that each of this agent's planned stops ended within that time. */
    List<Session> endedWithin(Duration time);

    /**
     * A session's statement is left out, because it may contain secrets.
     *
     * @param seconds the age of its transaction
     */
    record Session(
            int pid,
            String user,
            String database,
            String application,
            String client,
            long seconds) {

        public String describe() {
            return "process %d of %s in %s from %s%s, open for %d s"
                    .formatted(
                            pid,
                            user,
                            database,
                            client,
                            application.isEmpty() ? "" : " (" + application + ")",
                            seconds);
        }
    }
}
