package io.kumki.agent.features.subscriptions;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.changes.Succession;
import io.kumki.agent.postgres.process.PromotionGuard;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.vertx.core.Future;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link HeldSubscriptions} at the moment of a promotion, unless the standby has all of the
 * last primary's WAL. A failure never prevents the promotion. Calls block.
 */
public final class PromotionHold implements PromotionGuard {

    private static final Logger LOG = LoggerFactory.getLogger(PromotionHold.class);

    private static final String PURPOSE = "subscription hold";
    private static final String WAITING_SESSIONS =
            " FROM pg_stat_activity WHERE application_name = 'Kumki "
                    + PURPOSE
                    + "' AND pid <> pg_backend_pid()";

    /** Clients are waiting for the promotion. */
    private static final Duration PREPARATION = Duration.ofSeconds(2);

    private static final Duration STEP = Duration.ofMillis(2);

    private static final Pattern RECORD_TYPE = Pattern.compile("(?m)^rmgr: .*? desc: (\\S+)");

    private final Target server;
    private final boolean synchronous;
    private final List<Future<?>> waiting = new ArrayList<>();
    private boolean prepared;

    private PromotionHold(Target server, boolean synchronous) {
        this.server = server;
        this.synchronous = synchronous;
    }

    /** Call it on the standby, right before the request for its promotion. */
    public static PromotionGuard begin(PostgresConfig config, Succession succession)
            throws InterruptedException {
        if (succession.ownData()
                || succession.tail().filter(tail -> endsWithShutdown(config, tail)).isPresent()) {
            return PromotionGuard.NONE;
        }
        PromotionHold hold =
                new PromotionHold(Target.local(config, PURPOSE), succession.synchronous());
        try {
            hold.prepare();
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", Sql.message(e))
                    .log(
                            "can't prepare the check of the subscriptions; trying again after the promotion");
        }
        return hold;
    }

    private static boolean endsWithShutdown(PostgresConfig config, Succession.Tail tail) {
        String dump =
                Programs.run(
                                new PgPrograms(config::files)
                                        .call(
                                                "pg_waldump",
                                                "--path="
                                                        + config.files()
                                                                .dataDir()
                                                                .resolve("pg_wal"),
                                                "--timeline=" + tail.timeline(),
                                                "--start=" + tail.publishedLsn(),
                                                "--end=" + tail.endLsn(),
                                                "--limit=3")
                                        .within(PREPARATION))
                        .stdout();
        return endsWithShutdown(
                RECORD_TYPE.matcher(dump).results().map(match -> match.group(1)).toList(),
                tail.released());
    }

    /** A primary that archives switches to a new segment before its shutdown checkpoint. */
    static boolean endsWithShutdown(List<String> records, boolean released) {
        return switch (String.join(" ", records)) {
            case "CHECKPOINT_SHUTDOWN", "SWITCH CHECKPOINT_SHUTDOWN" -> true;
            case "SWITCH" -> released;
            default -> false;
        };
    }

    private void prepare() throws SQLException, InterruptedException {
        try (Connection connection = PgConnections.open(server, PREPARATION)) {
            for (HeldSubscriptions.Step step :
                    HeldSubscriptions.steps(connection, server, synchronous)) {
                waiting.add(
                        Background.virtual("hold-subscriptions").run(() -> awaitPromotion(step)));
            }
            Deadline deadline = Deadline.in(PREPARATION);
            while (!deadline.passed()
                    && Sql.column(
                                            connection,
                                            "SELECT pid"
                                                    + WAITING_SESSIONS
                                                    + " AND wait_event = 'PgSleep'")
                                    .size()
                            < waiting.stream().filter(step -> !step.isComplete()).count()) {
                deadline.pause(STEP);
            }
            prepared = true;
        }
    }

    /** Without a limit, because a promotion takes as long as its replay. */
    private static void awaitPromotion(HeldSubscriptions.Step step) throws SQLException {
        try (Connection connection = PgConnections.open(step.database(), Duration.ZERO)) {
            Sql.execute(connection, step.sql());
        }
    }

    @Override
    public void end(boolean promoted) throws InterruptedException {
        Deadline deadline = Deadline.in(HeldSubscriptions.LIMIT);
        while (promoted && !deadline.passed() && !waiting.stream().allMatch(Future::isComplete)) {
            deadline.pause(STEP);
        }
        try {
            if (!waiting.stream().allMatch(Future::isComplete)) {
                try (Connection connection = PgConnections.open(server, PREPARATION)) {
                    Sql.execute(connection, "SELECT pg_terminate_backend(pid)" + WAITING_SESSIONS);
                }
            }
            if (promoted && !(prepared && waiting.stream().allMatch(Future::succeeded))) {
                HeldSubscriptions.hold(server, synchronous);
            }
        } catch (SQLException e) {
            LOG.atError()
                    .addKeyValue("error", Sql.message(e))
                    .log(
                            "the subscriptions can't be checked for a gap. If this member leads, compare their tables with the publishers'");
        }
    }
}
