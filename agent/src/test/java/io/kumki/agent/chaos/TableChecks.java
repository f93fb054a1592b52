package io.kumki.agent.chaos;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** What Kumki must do in a fault of the table, besides resuming writes and keeping every row. */
final class TableChecks implements AutoCloseable {

    private static final int POOLER_PORT = 6432;
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration PROBE = Duration.ofSeconds(2);

    private final TableFault fault;
    private final TableFault.Cast cast;
    private final Optional<Long> postmaster;
    private final int primaryLogged;
    private final int otherLogged;
    private final Optional<Long> otherPostmaster;

    /**
     * Clients of a surviving pooler: the first writes during the failover, and the second after it.
     */
    private final List<Connection> pooled = new ArrayList<>();

    TableChecks(TableFault fault, TableFault.Cast cast) throws SQLException {
        this.fault = fault;
        this.cast = cast;
        this.postmaster = cast.primary().postmaster();
        this.primaryLogged = cast.primary().agentLog().length();
        this.otherLogged = cast.other().agentLog().length();
        this.otherPostmaster = cast.other().postmaster();
        if (fault == TableFault.PRIMARY_DIES && !cast.other().runsPatroni()) {
            pooled.add(Client.connect(Client.url(cast.other(), POOLER_PORT)));
            pooled.add(Client.connect(Client.url(cast.other(), POOLER_PORT)));
        }
    }

    void duringFault() throws SQLException {
        ChaosNode primary = cast.primary();
        switch (fault) {
            case PRIMARY_DIES -> {
                ChaosCluster.require(
                        "the hold of a surviving pooler",
                        LIMIT,
                        () ->
                                cast.other()
                                                .agentLog()
                                                .indexOf(
                                                        "so the pooler holds its clients",
                                                        otherLogged)
                                        >= 0);
                ChaosCluster.pause(Duration.ofMillis(100));
                write(pooled.getFirst());
            }
            case CUT_OFF -> {
                ChaosCluster.require(
                        "a closed pooler, and 503 on /primary",
                        LIMIT,
                        () -> primary.status("/primary", PROBE) == 503 && !primary.poolerRuns());
                require(
                        primary.postmaster().equals(postmaster),
                        "only the end of its lease turned the primary's clients away");
            }
            case DISK_HANGS, NO_SESSIONS -> {
                ChaosCluster.require(
                        "cannot_commit in GET /patroni",
                        LIMIT,
                        () ->
                                primary.body("/patroni")
                                        .contains(
                                                "\"cause\": \""
                                                        + fault.name().toLowerCase(Locale.ROOT)));
                require(
                        primary.status("/primary", PROBE) == 503,
                        "/primary answers 200 without commits");
            }
            case STANDBY_DIES,
                    NO_STANDBY,
                    OTHER_AHEAD,
                    DISK_FULL,
                    READ_ONLY,
                    LOG_HANGS,
                    REBOOT,
                    LEADERS_ZONE,
                    STANDBYS_ZONE,
                    THIRD_ZONE,
                    LEADERS_CENTRE,
                    CENTRE_CUT_OFF,
                    STANDBYS_CENTRE,
                    WITNESS,
                    REPOSITORY,
                    LINK_RETURNS,
                    CENTRE_OF_TWO -> {}
        }
    }

    void afterFault() throws SQLException {
        switch (fault) {
            case PRIMARY_DIES -> write(pooled.getLast());
            case OTHER_AHEAD ->
                    require(
                            cast.other().postmaster().equals(otherPostmaster),
                            "the other standby was rewound");
            case STANDBY_DIES,
                    LOG_HANGS,
                    STANDBYS_ZONE,
                    THIRD_ZONE,
                    STANDBYS_CENTRE,
                    WITNESS,
                    LINK_RETURNS ->
                    require(
                            cast.primary().postmaster().equals(postmaster)
                                    && cast.primary().status("/primary", PROBE) == 200,
                            "a healthy primary was stopped");
            case REPOSITORY, CENTRE_OF_TWO ->
                    require(
                            !fault.survivor(cast).agentLog().contains("gave no answer in time"),
                            "the promotion waited for the lost archive");
            case DISK_FULL ->
                    require(
                            cast.primary()
                                            .agentLog()
                                            .indexOf("checkpoint before stop failed", primaryLogged)
                                    < 0,
                            "the agent's checkpoint crashed the server");
            case NO_STANDBY,
                    CUT_OFF,
                    DISK_HANGS,
                    READ_ONLY,
                    NO_SESSIONS,
                    REBOOT,
                    LEADERS_ZONE,
                    LEADERS_CENTRE,
                    CENTRE_CUT_OFF -> {}
        }
    }

    private static void write(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO chaos VALUES (0, '', '')");
        }
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }

    @Override
    public void close() throws SQLException {
        for (Connection connection : pooled) {
            connection.close();
        }
    }
}
