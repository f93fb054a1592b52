package io.kumki.agent.features.roles;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.health.MonitoringQuery;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Durations;
import io.kumki.ha.model.Moment;
import io.kumki.restapi.Transactions;
import io.vertx.core.Future;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Names the transactions that a planned stop would end, and those that it did end. */
public final class OpenTransactions implements Transactions {

    private static final Logger LOG = LoggerFactory.getLogger(OpenTransactions.class);

    private static final String OLDEST =
            "SELECT pid, coalesce(usename, ''), datname, application_name, coalesce(host(client_addr), 'a unix socket'), floor(extract(epoch FROM clock_timestamp() - xact_start))::bigint "
                    + MonitoringQuery.OPEN_TRANSACTIONS
                    + " ORDER BY xact_start LIMIT 20";

    /** Clients are being held, so a stop waits no longer than this for the names. */
    private static final Duration LOOK_LIMIT = Duration.ofSeconds(1);

    /** Enough for the stops of one rolling restart. */
    private static final int KEPT = 60;

    private record Ended(Session session, long nanos) {}

    /** Holds the poolers' clients. */
    @FunctionalInterface
    public interface Hold {
        void run() throws InterruptedException;
    }

    private final Supplier<PostgresConfig> config;
    private final LongSupplier nanoClock;
    private final Deque<Ended> ended = new ArrayDeque<>();

    public OpenTransactions(Supplier<PostgresConfig> config, LongSupplier nanoClock) {
        this.config = config;
        this.nanoClock = nanoClock;
    }

    /**
     * Runs the last step before a stop, and records the transactions that outlast it. The login
     * happens meanwhile.
     */
    public void recordAfter(Hold hold, Duration limit) throws InterruptedException {
        CompletableFuture<Boolean> held = new CompletableFuture<>();
        Thread look =
                Thread.startVirtualThread(() -> {
                    try (Connection connection = connect()) {
                        if (held.join()) {
                            read(connection).forEach(this::record);
                        }
                    } catch (SQLException e) {
                        LOG.atInfo()
                                .addKeyValue("error", e.getMessage())
                                .log("can't list the transactions that this stop ends");
                    }
                });
        Deadline deadline = Deadline.in(limit);
        try {
            hold.run();
            held.complete(true);
        } finally {
            held.complete(false);
        }
        look.join(Durations.shorter(LOOK_LIMIT, deadline.left()));
    }

    private synchronized void record(Session session) {
        LOG.atWarn()
                .addKeyValue("session", session.describe())
                .log("the server's stop ends an open transaction");
        ended.addLast(new Ended(session, nanoClock.getAsLong()));
        if (ended.size() > KEPT) {
            ended.removeFirst();
        }
    }

    @Override
    public synchronized List<Session> endedWithin(Duration time) {
        long now = nanoClock.getAsLong();
        return ended.stream()
                .filter(one -> now - one.nanos() <= time.toNanos())
                .map(Ended::session)
                .toList();
    }

    @Override
    public Future<List<Session>> open() {
        return Background.virtual("transactions")
                .call(() -> {
                    try (Connection connection = connect()) {
                        return read(connection).stream()
                                .filter(one -> one.seconds() >= Moment.LONG_TRANSACTION.toSeconds())
                                .toList();
                    }
                });
    }

    private Connection connect() throws SQLException {
        return PgConnections.open(
                PgConnections.Target.local(config.get(), "transactions"), LOOK_LIMIT);
    }

    private static List<Session> read(Connection connection) throws SQLException {
        return Sql.rows(
                connection,
                row ->
                        new Session(
                                row.getInt(1),
                                row.getString(2),
                                row.getString(3),
                                row.getString(4),
                                row.getString(5),
                                row.getLong(6)),
                OLDEST);
    }
}
