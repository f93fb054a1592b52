package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.PGConnection;

/** PostgreSQL's own limits are off here, so only the agent can end these waits. */
class SlowClientsIT {
    private static final Map<String, String> NO_LIMITS =
            Map.of(
                    "wal_level",
                    "logical",
                    "wal_sender_timeout",
                    "0",
                    "max_standby_streaming_delay",
                    "-1",
                    "max_standby_archive_delay",
                    "-1");

    @Test
    void consumersThatReadNothingDoNotPreventACleanStop(@TempDir Path directory) throws Exception {
        try (ServerFixture primary =
                        new ServerFixture(directory, "pg-1", NO_LIMITS).bootstrapped();
                Connection logical = replication(primary, "database");
                Connection physical = replication(primary, "true")) {
            String start =
                    primary.query(
                            "SELECT lsn FROM pg_create_logical_replication_slot('cdc', 'test_decoding')");
            logical.unwrap(PGConnection.class)
                    .getCopyAPI()
                    .copyDual("START_REPLICATION SLOT cdc LOGICAL " + start);
            physical.unwrap(PGConnection.class).getCopyAPI().copyDual("START_REPLICATION " + start);
            primary.sql(
                    "CREATE TABLE public.fills_sockets AS SELECT repeat('x', 1000) FROM generate_series(1, 15000)");

            expectDone(primary.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));

            assertThat(
                            primary.observeUntil(seen -> seen.control().isPresent())
                                    .shutdownCheckpoint())
                    .isPresent();
            expectDone(primary.server.startAsPrimary(LIMIT, new Cancellation()));
            assertThat(primary.query("SELECT confirmed_flush_lsn FROM pg_replication_slots"))
                    .isEqualTo(start);
        }
    }

    @Test
    void aPromotionEndsOnlyTheReadersThatBlockIt(@TempDir Path directory) throws Exception {
        try (ServerFixture primary =
                        new ServerFixture(directory, "pg-1", NO_LIMITS).bootstrapped();
                ServerFixture standby = new ServerFixture(directory, "pg-2", NO_LIMITS)) {
            primary.sql(
                    "CREATE TABLE public.locked ()",
                    "CREATE TABLE public.cleaned AS SELECT 1 n",
                    "CHECKPOINT");
            Upstream upstream = primary.upstream(Optional.empty());
            expectDone(standby.server.cloneFrom(Optional.of(upstream), false, new Cancellation()));
            expectDone(
                    standby.server.startAsStandby(
                            StandbyTarget.of(upstream), LIMIT, new Cancellation()));
            try (Connection lock =
                            session(standby, "BEGIN; LOCK public.locked IN ACCESS SHARE MODE");
                    Connection snapshot =
                            session(standby, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
                    Connection harmless = session(standby, "SELECT 1")) {
                primary.sql(
                        "DROP TABLE public.locked",
                        "UPDATE public.cleaned SET n = 2",
                        "VACUUM public.cleaned",
                        "UPDATE public.cleaned SET n = 3",
                        "CHECKPOINT");
                String received =
                        "SELECT pg_last_wal_receive_lsn() >= '"
                                + primary.query("SELECT pg_current_wal_flush_lsn()")
                                + "'";
                standby.observeUntil(_ -> standby.query(received).equals("t"));

                expectDone(standby.server.promote(LIMIT, new Cancellation()));

                assertThat(standby.query("TABLE public.cleaned")).isEqualTo("3");
                assertThat(lock.isValid(60)).isFalse();
                assertThat(snapshot.isValid(60)).isFalse();
                assertThat(harmless.isValid(60)).isTrue();
            }
        }
    }

    private static Connection session(ServerFixture server, String sql) throws SQLException {
        Connection connection = server.connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }

    private static Connection replication(ServerFixture server, String mode) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:"
                        + server.port
                        + "/postgres?preferQueryMode=simple&assumeMinServerVersion=12&replication="
                        + mode,
                "postgres",
                server.config.superuser().password().orElseThrow());
    }
}
