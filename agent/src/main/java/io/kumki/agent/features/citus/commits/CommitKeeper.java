package io.kumki.agent.features.citus.commits;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.citus.commits.CommitLog.Participant;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.Situation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@link CommitRecovery} on each group's primary, in place of Citus's own daemon. */
public final class CommitKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(CommitKeeper.class);

    private static final Duration INTERVAL = Duration.ofSeconds(4);

    /** For a worker on which no transactions begin. Otherwise all would keep calling each other. */
    private static final Duration QUIET_INTERVAL = Duration.ofMinutes(1);

    /** A shorter failure is usual while a group changes its primary. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** The limit for the longest statement, which deletes the records that piled up. */
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final CitusSettings settings;
    private final Supplier<PostgresConfig> configuration;
    private final PeriodicWork passes =
            new PeriodicWork(
                    Background.virtual("citus-commits"),
                    LOG,
                    "can't complete interrupted distributed transactions, so they keep their locks; see kumkictl citus status");

    /** For each database, the last pass that reached all participants. */
    private final Map<String, Complete> complete = new HashMap<>();

    private Optional<Deadline> patience = Optional.empty();
    private boolean wasPrimary;

    private record Complete(List<Participant> participants, Deadline next) {}

    /**
     * @param configuration called on the loop's context
     */
    public CommitKeeper(CitusSettings settings, Supplier<PostgresConfig> configuration) {
        this.settings = settings;
        this.configuration = configuration;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        boolean primary = s.leads() && s.server().primary() && s.ongoing().isEmpty();
        PostgresConfig config = configuration.get();
        if (primary && !wasPrimary) {
            passes.startSoon(() -> {
                complete.clear();
                patience = Optional.empty();
                guardedPass(config);
            });
        } else if (primary) {
            passes.startIfDue(INTERVAL, () -> guardedPass(config));
        }
        wasPrimary = primary;
    }

    private void guardedPass(PostgresConfig config) throws SQLException {
        try {
            pass(config);
            patience = Optional.empty();
        } catch (SQLException e) {
            patience = patience.or(() -> Optional.of(Deadline.in(PATIENCE)));
            if (patience.orElseThrow().passed()) {
                throw e;
            }
            LOG.atDebug()
                    .addKeyValue("error", Sql.message(e))
                    .log("can't look for interrupted distributed transactions; trying again");
        }
    }

    /** A failure with one participant doesn't hold up the others. Blocks. */
    void pass(PostgresConfig config) throws SQLException {
        List<String> failures = new ArrayList<>();
        try (CitusDatabases databases = CitusDatabases.open(config, settings.database(), LIMIT)) {
            for (Map.Entry<String, Connection> database : databases.byName().entrySet()) {
                failures.addAll(recover(database.getKey(), new SqlCommitLog(database.getValue())));
            }
        }
        if (!failures.isEmpty()) {
            throw new SQLException(String.join("; ", failures));
        }
    }

    private List<String> recover(String database, SqlCommitLog log) throws SQLException {
        List<String> failures = new ArrayList<>();
        List<Participant> participants = log.participants();
        Complete last = complete.get(database);
        if (last != null
                && last.participants().equals(participants)
                && !last.next().passed()
                && !log.hasRecords()) {
            return failures;
        }
        complete.remove(database);
        boolean busy = settings.group() == 0 || log.hasRecords();
        for (Participant participant : participants) {
            try {
                report(participant, CommitRecovery.run(log, participant));
            } catch (SQLException e) {
                failures.add("group " + participant.group() + ": " + Sql.message(e));
            }
        }
        if (failures.isEmpty() && !busy) {
            complete.put(database, new Complete(participants, Deadline.in(QUIET_INTERVAL)));
        }
        return failures;
    }

    private static void report(Participant participant, CommitRecovery.Finished finished) {
        if (!finished.equals(CommitRecovery.Finished.NOTHING)) {
            LOG.atInfo()
                    .addKeyValue("group", participant.group())
                    .addKeyValue("committed", finished.committed())
                    .addKeyValue("rolledBack", finished.rolledBack())
                    .log("completed distributed transactions that were interrupted");
        }
    }
}
