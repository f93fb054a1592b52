package io.kumki.agent.features.citus.commits;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.process.StopPermit;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Makes a clean stop safe. Such a stop ends a commit's wait for the standby, and the session then
 * commits on the other groups. If the standby takes over without that commit, only half of the
 * transaction remains. So a clean stop may begin only while no distributed commit is under way.
 */
public final class CommitBarrier {

    /** Each distributed commit writes to this table, and keeps its lock until it has ended. */
    private static final String LOCK = "BEGIN; LOCK pg_dist_transaction IN SHARE MODE";

    /** The stop may end the session with the lock first, and the others would then go on. */
    private static final String END_OTHERS =
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid() AND backend_type <> 'walsender'";

    private CommitBarrier() {}

    /** Returns within the limit, even if the server or its disk hangs. */
    public static StopPermit permit(PostgresConfig config, String database, Duration limit)
            throws InterruptedException {
        CompletableFuture<StopPermit> answer =
                new CompletableFuture<StopPermit>()
                        .completeOnTimeout(
                                refused("no answer within " + limit.toMillis() + " ms"),
                                limit.toMillis(),
                                TimeUnit.MILLISECONDS);
        Thread.startVirtualThread(() -> {
            StopPermit permit = ask(config, database, limit, answer::isDone);
            if (!answer.complete(permit)) {
                permit.close();
            }
        });
        try {
            return answer.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        } finally {
            answer.cancel(false);
        }
    }

    private static StopPermit ask(
            PostgresConfig config, String database, Duration limit, BooleanSupplier tooLate) {
        if (DataDirectories.standbySignal(config.files().dataDir())) {
            return StopPermit.free();
        }
        try {
            CitusDatabases databases = CitusDatabases.open(config, database, limit);
            try {
                hold(databases, tooLate);
            } catch (SQLException e) {
                databases.close();
                throw e;
            }
            return new StopPermit.Clean(databases::close);
        } catch (SQLException e) {
            return refused(Sql.message(e));
        }
    }

    private static void hold(CitusDatabases databases, BooleanSupplier tooLate)
            throws SQLException {
        for (Connection connection : databases.byName().values()) {
            if (Sql.value(connection, "SHOW synchronous_standby_names").orElse("").isEmpty()) {
                return;
            }
            Sql.execute(connection, LOCK);
            if (!tooLate.getAsBoolean()) {
                Sql.execute(connection, END_OTHERS);
            }
        }
    }

    private static StopPermit refused(String error) {
        return new StopPermit.OnlyImmediate(
                "a distributed commit may still wait for a standby (" + error + ")");
    }
}
