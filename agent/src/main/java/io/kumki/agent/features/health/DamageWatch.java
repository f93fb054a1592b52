package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.rejoin.data.DamageMark;
import io.kumki.agent.postgres.rejoin.data.DamageMark.Failure;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.model.Situation;
import io.kumki.health.DamageCheck;
import io.kumki.health.Finding;
import io.kumki.restapi.NodeSnapshot;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the checksum failures that the local server has counted, and keeps them in the {@link
 * DamageMark}. It reads no page itself. Thread-safe.
 */
public final class DamageWatch {

    private static final Logger LOG = LoggerFactory.getLogger(DamageWatch.class);

    /** A crash loses the failures of this time, until the page is read again. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private static final Duration SQL_LIMIT = Duration.ofSeconds(15);

    /** One query covers all databases. The row without a name is that of the shared catalogs. */
    private static final String FAILURES =
            """
            SELECT datid, coalesce('the database ' || regexp_replace(datname, '[[:cntrl:]]', '?', 'g'), 'the shared catalogs'),
                   (extract(epoch FROM checksum_last_failure) * 1000)::bigint
              FROM pg_stat_database WHERE checksum_failures > 0
            """;

    private final PeriodicWork work =
            new PeriodicWork(
                    Background.virtual("damage"),
                    LOG,
                    "can't read or record the server's checksum failures; trying again");
    private final Supplier<PostgresConfig> postgres;
    private final Predicate<String> mayFindRows;
    private final Runnable wake;
    private volatile List<String> places = List.of();

    // the loop's context only
    private boolean answered;

    /**
     * @param mayFindRows tries a query without a login
     * @param wake starts a turn, from any thread
     */
    public DamageWatch(
            Supplier<PostgresConfig> postgres, Predicate<String> mayFindRows, Runnable wake) {
        this.postgres = postgres;
        this.mayFindRows = mayFindRows;
        this.wake = wake;
    }

    /** Whether the local data has damaged pages. Doesn't block. */
    public boolean found() {
        return !places.isEmpty();
    }

    /** The same, in words that any reader may see. */
    public Optional<String> unfit() {
        return found()
                ? Optional.of(postgres.get().memberName() + " has damaged pages")
                : Optional.empty();
    }

    /** Doesn't block. The mark is also read while the server is down, in time for an election. */
    public void afterTurn(Situation s) {
        boolean answers = s.server().answer().isPresent() && s.ongoing().isEmpty();
        Background.Work look =
                () -> update(answers && mayFindRows.test(FAILURES) ? ask() : List.of());
        if (answers == answered) {
            work.startIfDue(INTERVAL, look);
        } else {
            work.startSoon(look);
        }
        answered = answers;
    }

    /**
     * Reads the counters at once, for a reader of the verdict. Blocks.
     *
     * @return a finding if the result can't be kept
     */
    List<Finding> refresh(Connection connection) throws SQLException {
        try {
            update(counted(connection));
            return List.of();
        } catch (IOException e) {
            String problem = "its record of damaged pages can't be read or written";
            return List.of(
                    Finding.Check.checksums
                            .unknown(problem + ": " + e, "Check that volume and its permissions.")
                            .openly(problem));
        }
    }

    /** What the last look has found. */
    Optional<Finding> finding(NodeSnapshot now) {
        List<String> known = places;
        if (known.isEmpty()) {
            return Optional.empty();
        }
        PostgresConfig config = postgres.get();
        DamageCheck check = new DamageCheck(known);
        return Optional.of(
                now.server().role().is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER)
                        ? check.ofLeader(DamageMark.of(config).file().toString())
                        : check.ofStandby(config.reinitCommand(), now.tags()));
    }

    private List<Failure> ask() throws SQLException {
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(postgres.get(), "checksums"), SQL_LIMIT)) {
            return counted(connection);
        }
    }

    private static List<Failure> counted(Connection connection) throws SQLException {
        return Sql.rows(connection, DamageWatch::failure, FAILURES);
    }

    private static Failure failure(ResultSet row) throws SQLException {
        return new Failure(row.getLong(1), row.getString(2), Instant.ofEpochMilli(row.getLong(3)));
    }

    /** Publishes before it writes, because a failing disk may refuse the mark. */
    private synchronized void update(List<Failure> counted) throws IOException {
        DamageMark mark = DamageMark.of(postgres.get());
        List<String> now = List.copyOf(mark.places(counted));
        if (!now.equals(places)) {
            places = now;
            wake.run();
            if (now.isEmpty()) {
                LOG.info("this member's data no longer counts as damaged");
            } else {
                LOG.atError()
                        .addKeyValue("where", now)
                        .log(
                                "PostgreSQL has found damaged pages, so other members are preferred as the leader; run kumkictl doctor");
            }
        }
        mark.remember(counted);
    }
}
