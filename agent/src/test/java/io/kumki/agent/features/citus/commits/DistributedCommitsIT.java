package io.kumki.agent.features.citus.commits;

import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.postgres.LocalPostgres;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.process.StopPermit;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.StandbyTarget;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Real servers and real prepared transactions, with a stand-in for the extension. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DistributedCommitsIT {

    private static final String WAITING =
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    private ServerFixture coordinator;
    private ServerFixture worker;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        coordinator = server(directory, "c");
        worker = server(directory, "w");
        worker.sql("UPDATE pg_dist_local_group SET groupid = 1");
        coordinator.sql(
                "INSERT INTO pg_dist_node VALUES (1, '127.0.0.1', " + worker.port + ")",
                "INSERT INTO public.password VALUES ("
                        + Sql.literal(worker.config.superuser().password().orElseThrow())
                        + ")");
    }

    private static ServerFixture server(Path directory, String name) throws IOException {
        ServerFixture server =
                new ServerFixture(directory, name, Map.of("max_prepared_transactions", "10"))
                        .bootstrapped();
        try (InputStream script =
                Objects.requireNonNull(
                        DistributedCommitsIT.class.getResourceAsStream("stand-in.sql"))) {
            server.sql(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        }
        return server;
    }

    @AfterAll
    void stop() {
        List.of(coordinator, worker).forEach(ServerFixture::close);
    }

    @BeforeEach
    void reset() throws Exception {
        waitForStandby(coordinator, false);
        waitForStandby(worker, false);
        coordinator.sql("DELETE FROM public.running", "DELETE FROM pg_dist_transaction");
        pass();
        worker.sql("DELETE FROM public.accounts");
    }

    @Test
    void eachPartFollowsItsTransactionAndOnlyFinishedRecordsAreDeleted() throws SQLException {
        prepare(1, true);
        prepare(2, false);
        prepare(3, false);
        coordinator.sql("INSERT INTO public.running VALUES (3)");
        worker.sql("BEGIN", "PREPARE TRANSACTION 'citus_2_7_1_0'");

        pass();
        assertThat(accounts()).isEqualTo("1");
        assertThat(parts()).isEqualTo("citus_0_7_3_0 citus_2_7_1_0");
        assertThat(records()).isEqualTo("1");

        pass();
        assertThat(records()).isEqualTo("0");
        worker.sql("ROLLBACK PREPARED 'citus_2_7_1_0'");
    }

    @Test
    void aWorkerWithoutMetadataIsFinishedTooButNotMistakenForAnotherServer() throws SQLException {
        prepare(1, true);
        worker.sql("UPDATE pg_dist_local_group SET groupid = 0");
        try {
            assertThatThrownBy(this::pass)
                    .as("a new, empty server")
                    .hasMessageContaining("belongs to group 0");
            coordinator.sql("UPDATE pg_dist_node SET hasmetadata = false");
            worker.sql("INSERT INTO pg_dist_node VALUES (1)");
            assertThatThrownBy(this::pass)
                    .as("a coordinator")
                    .hasMessageContaining("belongs to group 0");
            worker.sql("DELETE FROM pg_dist_node");

            pass();

            assertThat(accounts()).isEqualTo("1");
        } finally {
            worker.sql("UPDATE pg_dist_local_group SET groupid = 1");
            coordinator.sql("UPDATE pg_dist_node SET hasmetadata = true");
        }
    }

    @Test
    void aPartWaitsForItsProcessEvenIfCitusDoesNotListIt() throws SQLException {
        try (Connection session = connect(coordinator)) {
            session.setAutoCommit(false);
            String part =
                    Sql.textRows(
                                    session,
                                    "INSERT INTO pg_dist_transaction VALUES (1, 'citus_0_' || pg_backend_pid() || '_1_0') RETURNING gid")
                            .getFirst()
                            .getFirst()
                            .orElseThrow();
            worker.sql(
                    "BEGIN",
                    "INSERT INTO public.accounts VALUES (1)",
                    "PREPARE TRANSACTION '" + part + "'");

            pass();
            assertThat(parts()).isEqualTo(part);
            session.commit();
        }

        pass();
        assertThat(accounts()).isEqualTo("1");
    }

    @Test
    void aPartWaitsForATransactionInAnotherDatabaseThatItBelongsTo() throws SQLException {
        prepare(1, true);
        try (Connection outer = connect(coordinator)) {
            outer.setAutoCommit(false);
            String id =
                    Sql.textRows(outer, "SELECT txid_current()")
                            .getFirst()
                            .getFirst()
                            .orElseThrow();
            coordinator.sql("UPDATE pg_dist_transaction SET outer_xid = " + id);

            pass();
            assertThat(parts()).isEqualTo("citus_0_7_1_0");
            outer.rollback();
        }

        pass();
        assertThat(parts() + accounts()).isEmpty();
    }

    @Test
    void aRecordOutlivesTheTimeInWhichItsWorkerAnswersAsAStandby() throws SQLException {
        prepare(1, true);
        expectDone(worker.server.stop(StopMode.IMMEDIATE, Optional.empty(), ShutdownListener.NONE));
        expectDone(
                worker.server.startAsStandby(
                        StandbyTarget.NOBODY, ServerFixture.LIMIT, new Cancellation()));
        assertThat(parts()).as("a standby shows no prepared transactions").isEmpty();

        assertThatThrownBy(this::pass).hasMessageStartingWith("group 1:");
        assertThat(records()).isEqualTo("1");

        expectDone(worker.server.promote(ServerFixture.LIMIT, new Cancellation()));
        pass();
        assertThat(accounts()).isEqualTo("1");
    }

    @Test
    void aRecordStaysUntilTheWorkersStandbyHasTheCommit() throws Exception {
        prepare(1, true);
        worker.sql("COMMIT PREPARED 'citus_0_7_1_0'");
        waitForStandby(worker, true);

        FutureTask<Void> first = inBackground(this::pass);
        until(worker, WAITING, "1");
        assertThatThrownBy(this::pass).hasMessageContaining("wait for a synchronous standby");
        assertThat(worker.query(WAITING)).as("a second try adds no session").isEqualTo("1");
        assertThat(records()).isEqualTo("1");

        waitForStandby(worker, false);
        first.get();
        assertThat(records()).isEqualTo("0");
    }

    /** It may have a successor, or a failover may take its record back. */
    @Test
    void aPrimaryThatNoStandbyConfirmsFinishesNothing() throws Exception {
        prepare(1, true);
        prepare(2, false);
        waitForStandby(coordinator, true);

        FutureTask<Void> pass = inBackground(this::pass);
        until(coordinator, WAITING, "1");
        coordinator.sql(
                "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");

        assertThatThrownBy(pass::get).hasMessageContaining("wait for a synchronous standby");
        assertThat(parts()).isEqualTo("citus_0_7_1_0 citus_0_7_2_0");
    }

    @ParameterizedTest
    @EnumSource(names = {"FAST", "FAST_NO_CHECKPOINT"})
    void aStopNeverReleasesACommitThatWaitsForItsStandby(StopMode mode) throws Exception {
        waitForStandby(coordinator, true);
        FutureTask<Void> commit =
                inBackground(() -> {
                    try (Connection client = connect(coordinator);
                            Statement statement = client.createStatement()) {
                        statement.execute("SET synchronous_commit = on");
                        statement.execute("INSERT INTO pg_dist_transaction VALUES (1, 'part')");
                    }
                });
        until(coordinator, WAITING, "1");

        String log = stopAndStart(mode, Duration.ofSeconds(4));

        assertThatThrownBy(commit::get).hasCauseInstanceOf(SQLException.class);
        assertThat(log)
                .contains("received immediate shutdown request")
                .doesNotContain("canceling the wait for synchronous replication");
    }

    @Test
    void withoutSuchACommitTheStopIsClean() throws Exception {
        waitForStandby(coordinator, true);

        assertThat(stopAndStart(StopMode.FAST, ServerFixture.LIMIT))
                .contains("received fast shutdown request")
                .doesNotContain("received immediate shutdown request");
    }

    /** Returns what the server logged meanwhile. */
    private String stopAndStart(StopMode mode, Duration limit) throws IOException {
        int known = log().length();
        LocalPostgres agent =
                new LocalPostgres(
                        coordinator.config,
                        new ServerHooks() {
                            @Override
                            public StopPermit permitCleanStop(Duration limit)
                                    throws InterruptedException {
                                return CommitBarrier.permit(coordinator.config, "postgres", limit);
                            }
                        },
                        Optional.empty());
        expectDone(agent.stop(mode, Optional.of(limit), ShutdownListener.NONE));
        await(agent.close());
        expectDone(coordinator.server.startAsPrimary(ServerFixture.LIMIT, new Cancellation()));
        return log().substring(known);
    }

    private String log() throws IOException {
        StringBuilder text = new StringBuilder();
        try (Stream<Path> files = Files.list(coordinator.home.resolve("log"))) {
            for (Path file : files.sorted().toList()) {
                text.append(Files.readString(file));
            }
        }
        return text.toString();
    }

    private void prepare(int number, boolean committed) {
        String part = "'citus_0_7_" + number + "_0'";
        worker.sql(
                "BEGIN",
                "INSERT INTO public.accounts VALUES (" + number + ")",
                "PREPARE TRANSACTION " + part);
        if (committed) {
            coordinator.sql("INSERT INTO pg_dist_transaction VALUES (1, " + part + ")");
        }
    }

    /** No standby ever connects, so synchronous commits wait. */
    private static void waitForStandby(ServerFixture server, boolean waits) throws Exception {
        expectDone(server.server.setSynchronousStandbyNames(Optional.of(waits ? "absent" : "")));
        until(server, "SHOW synchronous_standby_names", waits ? "absent" : "");
        // commits follow the checkpointer's view of that setting
        server.sql("CHECKPOINT");
    }

    private static void until(ServerFixture server, String sql, String value) throws Exception {
        Poll.until(sql, () -> server.query(sql), value::equals);
    }

    private interface Work {
        void run() throws SQLException;
    }

    private static FutureTask<Void> inBackground(Work work) {
        FutureTask<Void> task =
                new FutureTask<>(() -> {
                    work.run();
                    return null;
                });
        Thread.startVirtualThread(task);
        return task;
    }

    private void pass() throws SQLException {
        new CommitKeeper(new CitusSettings(0, "postgres"), () -> coordinator.config)
                .pass(coordinator.config);
    }

    private static Connection connect(ServerFixture server) throws SQLException {
        return PgConnections.open(
                PgConnections.Target.local(server.config, "client"), ServerFixture.LIMIT);
    }

    private String accounts() {
        return worker.query("SELECT string_agg(id::text, ' ' ORDER BY id) FROM public.accounts");
    }

    private String parts() {
        return worker.query("SELECT string_agg(gid, ' ' ORDER BY gid) FROM pg_prepared_xacts");
    }

    private String records() {
        return coordinator.query("SELECT count(*) FROM pg_dist_transaction");
    }
}
