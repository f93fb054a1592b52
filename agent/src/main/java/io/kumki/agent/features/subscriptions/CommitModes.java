package io.kumki.agent.features.subscriptions;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a subscription's commits wait for the synchronous standbys while it keeps up. It then
 * confirms nothing to its publisher that a failover could lose. Calls block, one at a time.
 *
 * <p>PostgreSQL stores {@code synchronous_commit} as it was spelled, so the catalog shows who set
 * it. A subscription goes from {@code off}, its default, through {@code 1} to {@code yes}, and from
 * there to {@code no} while it is busy. Any other value is a user's, and stays.
 *
 * <p>A standby that has {@code yes} as its last value has all that the worker has confirmed. The
 * value is set only after the worker's last transaction with {@code off}, and {@code no} takes
 * effect only when the standbys have it.
 */
final class CommitModes {

    private static final Logger LOG = LoggerFactory.getLogger(CommitModes.class);

    /** The values with which each commit has waited for the standbys, as a list for SQL. */
    static final String WAITING = "'yes', 'on', 'true', 'remote_write', 'remote_apply'";

    private static final Duration SAMPLE_PAUSE = Duration.ofMillis(30);

    /** A longer transaction of the worker is left to the next look. */
    private static final Duration TRANSACTION_WAIT = Duration.ofSeconds(1);

    private static final String WORKERS =
            """
            SELECT s.oid, subname, datname, subsynccommit, w.pid IS NULL OR wait_event = 'LogicalApplyMain',
              lower(wait_event) IN ('syncrep', 'walsync', 'walwrite', 'walwritelock'), pg_wal_lsn_diff(received_lsn, '0/0')
            FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
              LEFT JOIN pg_stat_get_subscription(NULL) w ON subid = s.oid AND relid IS NULL AND received_lsn IS NOT NULL
              LEFT JOIN pg_stat_get_activity(NULL) a ON a.pid = w.pid
            WHERE subenabled AND subsynccommit IN ('off', '1', 'yes', 'no') AND subname !~ '^citus_shard_'
            """;

    private static final String OLDER_TRANSACTION =
            """
            SELECT FROM pg_stat_subscription JOIN pg_stat_activity USING (pid)
            WHERE subid = ?::oid AND xact_start < ?::timestamptz
            """;

    /**
     * @param receivedBytes the position in the publisher's WAL; 0 if the worker doesn't run
     */
    private record Sample(
            long oid,
            String name,
            String database,
            String mode,
            boolean idle,
            boolean committing,
            long receivedBytes,
            long atNanos) {}

    private record Look(Sample first, Sample last, int idle, int committing) {
        static Look of(Sample only) {
            return new Look(only, only, only.idle() ? 1 : 0, only.committing() ? 1 : 0);
        }

        Look then(Look next) {
            return new Look(first, next.last, idle + next.idle, committing + next.committing);
        }

        Pace since(Sample start) {
            long bytes =
                    start.receivedBytes() == 0 ? 0 : last.receivedBytes() - start.receivedBytes();
            return new Pace(
                    idle, committing, bytes * 1e9 / Math.max(1, last.atNanos() - start.atNanos()));
        }
    }

    private final LongSupplier nanoClock;
    private final Map<Long, Pace.Limit> limits = new TreeMap<>();
    private Map<Long, Look> previous = new TreeMap<>();

    CommitModes(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** One subscription's failure doesn't keep the others from their change. */
    void adjust(Connection connection, Target server) throws SQLException, InterruptedException {
        Map<Long, Look> before = previous;
        previous = look(connection);
        limits.keySet().retainAll(previous.keySet());
        boolean standbys =
                Sql.exists(
                        connection,
                        "SELECT WHERE current_setting('synchronous_standby_names') <> ''");
        Optional<SQLException> failure = Optional.empty();
        for (Look look : previous.values()) {
            Sample worker = look.last();
            Pace now = look.since(look.first());
            Pace recent = look.since(before.getOrDefault(worker.oid(), look).first());
            Pace.Limit limit = limits.get(worker.oid());
            boolean fits = limit == null || recent.fits(limit, worker.atNanos());
            boolean waits = List.of("1", "yes").contains(worker.mode());
            try {
                if (waits && now.isSlowedByCommits()) {
                    limits.put(
                            worker.oid(), new Pace.Limit(now.bytesPerSecond(), worker.atNanos()));
                    stopWaiting(server, worker);
                } else if (worker.mode().equals("1")
                        || !waits && standbys && now.keepsUp() && fits) {
                    startWaiting(server, worker);
                }
            } catch (SQLException e) {
                failure = Optional.of(e);
            }
        }
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    /** Ends early when all workers keep up. */
    private Map<Long, Look> look(Connection connection) throws SQLException, InterruptedException {
        Map<Long, Look> looks = new TreeMap<>();
        for (int i = 0; i < Pace.SAMPLES; i++) {
            long now = nanoClock.getAsLong();
            Sql.rows(
                            connection,
                            row ->
                                    new Sample(
                                            row.getLong(1),
                                            row.getString(2),
                                            row.getString(3),
                                            row.getString(4),
                                            row.getBoolean(5),
                                            row.getBoolean(6),
                                            row.getLong(7),
                                            now),
                            WORKERS)
                    .forEach(sample -> looks.merge(sample.oid(), Look.of(sample), Look::then));
            if (looks.values().stream().allMatch(look -> look.since(look.first()).keepsUp())) {
                break;
            }
            Deadline.in(SAMPLE_PAUSE).pause(SAMPLE_PAUSE);
        }
        return looks;
    }

    private static void startWaiting(Target server, Sample worker)
            throws SQLException, InterruptedException {
        try (Connection inside =
                PgConnections.open(server.to(worker.database()), HeldSubscriptions.LIMIT)) {
            if (!worker.mode().equals("1")) {
                change(inside, worker, worker.mode(), "1");
            }
            String changed = Sql.value(inside, "SELECT clock_timestamp()::text").orElseThrow();
            Deadline deadline = Deadline.in(TRANSACTION_WAIT);
            while (Sql.exists(inside, OLDER_TRANSACTION, worker.oid(), changed)) {
                if (deadline.passed()) {
                    return;
                }
                deadline.pause(SAMPLE_PAUSE);
            }
            if (change(inside, worker, "1", "yes")) {
                LOG.atInfo()
                        .addKeyValue("subscription", worker.name())
                        .addKeyValue("database", worker.database())
                        .log(
                                "a subscription's commits now wait for the synchronous standbys, so a failover loses none of its rows");
            }
        }
    }

    private static void stopWaiting(Target server, Sample worker) throws SQLException {
        try (Connection inside =
                PgConnections.open(server.to(worker.database()), HeldSubscriptions.LIMIT)) {
            // a cancelled wait would show the worker a value that the standbys lack
            Sql.execute(
                    inside,
                    "SET synchronous_commit = on; SET statement_timeout = 0; SET lock_timeout = '5s'");
            if (change(inside, worker, worker.mode(), "no")) {
                LOG.atInfo()
                        .addKeyValue("subscription", worker.name())
                        .addKeyValue("database", worker.database())
                        .log(
                                "a subscription is too busy to wait for the standbys. After a failover, it continues only if it has no gap");
            }
        }
    }

    /** Does nothing if a user has changed the value since the look. */
    private static boolean change(Connection inside, Sample worker, String from, String to)
            throws SQLException {
        Optional<String> name =
                Sql.value(
                        inside,
                        "SELECT subname FROM pg_subscription WHERE oid = ?::oid AND subsynccommit = ?",
                        worker.oid(),
                        from);
        if (name.isPresent()) {
            Sql.execute(
                    inside,
                    "ALTER SUBSCRIPTION "
                            + Sql.identifier(name.get())
                            + " SET (synchronous_commit = "
                            + Sql.literal(to)
                            + ")");
        }
        return name.isPresent();
    }
}
