package io.kumki.agent.features.roles;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.health.MonitoringQuery;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.vertx.core.Future;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tells a drain when the requests from before it have ended (ADR 30).
 *
 * <p>A request is a login, a transaction, or a young session. An older session belongs to a pool,
 * which would never close it. Only what began before this class's own session counts, because
 * direct clients continue to connect.
 */
public final class RunningRequests implements BalancerDrain.Requests {

    private static final String PROCESSES =
            """
            SELECT pid, pid = pg_backend_pid(), %s AND usename <> %s AND (xact_start < own.began
              OR backend_start BETWEEN now() - ? * interval '1 ms' AND own.began)
            FROM pg_stat_activity,
              (SELECT backend_start AS began FROM pg_stat_activity WHERE pid = pg_backend_pid()) own
            """
                    .formatted(MonitoringQuery.OF_CLIENT, Sql.literal(PoolerSettings.ROLE));

    /** For the last connections that a balancer has admitted to reach the server. */
    private static final Duration ARRIVAL = Duration.ofMillis(30);

    private static final Duration STEP = Duration.ofMillis(15);

    private record Backend(long pid, boolean isOwn, boolean runsRequest) {}

    private final Supplier<PostgresConfig> config;

    public RunningRequests(Supplier<PostgresConfig> config) {
        this.config = config;
    }

    @Override
    public Future<Void> awaitEnd(Duration longest, BooleanSupplier wanted) {
        return Background.platform("drain")
                .run(() -> {
                    Thread.sleep(ARRIVAL);
                    try (Connection connection =
                            PgConnections.open(
                                    PgConnections.Target.local(config.get(), "drain"),
                                    Duration.ofSeconds(2))) {
                        while (wanted.getAsBoolean() && anyRuns(connection, longest)) {
                            Thread.sleep(STEP);
                        }
                    }
                });
    }

    private static boolean anyRuns(Connection connection, Duration longest) throws SQLException {
        List<Backend> listed =
                Sql.rows(
                        connection,
                        row -> new Backend(row.getLong(1), row.getBoolean(2), row.getBoolean(3)),
                        PROCESSES,
                        longest.toMillis());
        return listed.stream().anyMatch(Backend::runsRequest)
                || anyLogsIn(
                        listed.stream().filter(Backend::isOwn).findFirst().orElseThrow().pid(),
                        listed.stream().map(Backend::pid).toList(),
                        longest);
    }

    /** The server lists a session only after its login, so only its process shows it until then. */
    private static boolean anyLogsIn(long ownPid, List<Long> listed, Duration longest) {
        Optional<ProcessHandle> own = ProcessHandle.of(ownPid);
        Instant began = own.flatMap(process -> process.info().startInstant()).orElseThrow();
        return own.flatMap(ProcessHandle::parent)
                .orElseThrow()
                .children()
                .filter(child -> !listed.contains(child.pid()))
                .flatMap(child -> child.info().startInstant().stream())
                .anyMatch(start -> !start.isAfter(began) && start.isAfter(began.minus(longest)));
    }
}
