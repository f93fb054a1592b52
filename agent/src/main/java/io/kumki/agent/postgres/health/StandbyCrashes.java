package io.kumki.agent.postgres.health;

import io.kumki.ha.model.Health;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a standby that ends soon after each start, although each start succeeds. Thread-safe. */
final class StandbyCrashes {

    private static final Logger LOG = LoggerFactory.getLogger(StandbyCrashes.class);

    /** One or two crashes may have a passing cause. */
    private static final int LOOP = 3;

    /** A standby that has answered this long after its last crash has recovered. */
    private static final Duration CALM = Duration.ofSeconds(15);

    private int inARow;
    private long lastNanos;
    private volatile Optional<String> described = Optional.empty();

    /** Call it once for each end of a standby. */
    synchronized void crashed(Optional<Health.Cause> cause, long nowNanos) {
        inARow++;
        lastNanos = nowNanos;
        Optional<String> now =
                Optional.of(
                        "its server keeps crashing as a standby. "
                                + cause.map(Health.Cause::text)
                                        .orElse("PostgreSQL's log has the reason"));
        if (inARow >= LOOP && !now.equals(described)) {
            described = now;
            LOG.atError()
                    .addKeyValue(
                            "reason", cause.map(Health.Cause::text).orElse("see PostgreSQL's log"))
                    .log(
                            "the standby keeps crashing, and the agent keeps starting it; remove the cause");
        }
    }

    synchronized void answers(long nowNanos) {
        if (nowNanos - lastNanos >= CALM.toNanos()) {
            inARow = 0;
            described = Optional.empty();
        }
    }

    Optional<String> described() {
        return described;
    }
}
