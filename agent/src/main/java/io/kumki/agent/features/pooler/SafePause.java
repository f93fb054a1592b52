package io.kumki.agent.features.pooler;

import static io.kumki.agent.config.PoolerSettings.POOL_SIZE;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.Durations;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Pauses PgBouncer between two server logins. A pause aborts a login, and afterwards that pool
 * disconnects each client that sends a query before the next login has succeeded. Calls block.
 */
final class SafePause {

    /** A login that takes longer waits for a server that doesn't answer. */
    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(3);

    private static final Duration STEP = Duration.ofMillis(3);

    private SafePause() {}

    /**
     * After a failure, a reload must restore the pools' size.
     *
     * @param urgent ends the wait for logins
     */
    static void begin(
            PoolerProcess process,
            AdminConsole admin,
            PoolerSettings settings,
            BooleanSupplier urgent)
            throws IOException, InterruptedException {
        String size = admin.get(POOL_SIZE);
        // a pool that grows begins each login as soon as the last one has ended
        admin.set(POOL_SIZE, "1");
        Deadline end =
                Deadline.in(Durations.shorter(LOGIN_LIMIT, settings.drainTimeout().dividedBy(2)));
        while (!end.passed() && !urgent.getAsBoolean() && admin.hasLoginUnderWay()) {
            end.pause(STEP);
        }
        process.pause();
        // PgBouncer handles the signal before the command after this one
        admin.run("SHOW VERSION");
        admin.set(POOL_SIZE, size);
    }
}
