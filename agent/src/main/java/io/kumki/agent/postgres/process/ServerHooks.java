package io.kumki.agent.postgres.process;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Steps that an extension adds to the server's life. They run on the operation's thread and may
 * block.
 */
public interface ServerHooks {

    ServerHooks NONE = new ServerHooks() {};

    /**
     * On the new primary after initdb, before {@code post_bootstrap}. A failure fails the
     * bootstrap.
     */
    default void created() throws SQLException {}

    /**
     * The words before {@code postgres} for a server without a log file. That program must replace
     * itself with the server.
     */
    default List<String> logWrapper() {
        return List.of();
    }

    /**
     * Between the checkpoint and the signal of a planned stop or restart. Returns within {@code
     * limit}.
     */
    default void beforePlannedStop(Duration limit) throws InterruptedException {}

    /**
     * Replaces {@link #beforePlannedStop} if the server starts again at once, and no failover waits
     * for it.
     */
    default void beforePlannedRestart(Duration limit) throws InterruptedException {
        beforePlannedStop(limit);
    }

    /** Right before the signal of any clean stop. Returns within {@code limit}. */
    default StopPermit permitCleanStop(Duration limit) throws InterruptedException {
        return StopPermit.free();
    }

    /** Right before the promotion of a standby that has subscriptions. */
    default PromotionGuard guardSubscriptions() throws InterruptedException {
        return PromotionGuard.NONE;
    }

    /** Why the empty data directory mustn't be filled without an operator's request. */
    default Optional<String> refusesFirstCopy() throws IOException {
        return Optional.empty();
    }

    /** Why this standby couldn't do all of a leader's job. It doesn't block. */
    default Optional<String> unfit() {
        return Optional.empty();
    }

    /** Whether PostgreSQL has found damaged pages in the local data. It doesn't block. */
    default boolean damaged() {
        return false;
    }
}
