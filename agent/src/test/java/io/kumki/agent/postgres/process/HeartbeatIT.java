package io.kumki.agent.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeartbeatIT {
    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(2);
    private static final String NO_ROW = "SELECT FROM pg_replication_origin";

    @Test
    void onlyALockExcusesALoginBeyondItsLimit(@TempDir Path directory) throws Exception {
        try (ServerFixture pg = new ServerFixture(directory, "pg").bootstrapped()) {
            ServerSetup installation = new ServerSetup(pg.config);
            ServerProcess process = new ServerProcess(installation, ServerHooks.NONE);
            ProcessIdentity server = process.postmaster().orElseThrow();
            Heartbeat heartbeat =
                    new Heartbeat(installation, "test", ServerFixture.LIMIT, LOGIN_LIMIT);

            try (Connection vacuum = open(pg);
                    Statement statement = vacuum.createStatement()) {
                statement.execute("BEGIN; LOCK pg_database");
                Poll.until(
                        "a login past its limit",
                        () -> failure(heartbeat, server),
                        text -> text.contains("timed out"));
                assertThat(heartbeat.onlyAwaitsLogin(server)).isTrue();
            }
            Poll.until("a login", () -> failure(heartbeat, server), String::isEmpty);
            RowCheck rows = new RowCheck(process, heartbeat);
            onlyAnEmptyResultRulesRowsOut(rows, pg);
            assertThat(heartbeat.ask(server, ServerFixture.LIMIT, HeartbeatIT::lockTimeout))
                    .isNotEqualTo("100ms");
            heartbeat.close();
            assertThat(rows.mayFindRows(NO_ROW)).as("without a connection").isTrue();

            pg.sql("ALTER SYSTEM SET pre_auth_delay = 4", "SELECT pg_reload_conf()");
            Poll.until(
                    "a hung login",
                    () -> {
                        heartbeat.close();
                        return failure(heartbeat, server);
                    },
                    text -> text.contains("timed out"));
            assertThat(heartbeat.onlyAwaitsLogin(server)).isFalse();
            heartbeat.close();
        }
    }

    private static void onlyAnEmptyResultRulesRowsOut(RowCheck rows, ServerFixture pg)
            throws SQLException {
        assertThat(rows.mayFindRows("SELECT FROM pg_database")).isTrue();
        try (Connection vacuum = open(pg);
                Statement statement = vacuum.createStatement()) {
            statement.execute("BEGIN; LOCK pg_replication_origin");
            assertThat(rows.mayFindRows(NO_ROW)).as("with a locked catalog").isTrue();
            statement.execute("ROLLBACK");
        }
        assertThat(rows.mayFindRows(NO_ROW)).isFalse();
    }

    private static String lockTimeout(Connection connection) throws SQLException {
        return Sql.value(connection, "SHOW lock_timeout").orElseThrow();
    }

    private static Connection open(ServerFixture pg) throws SQLException {
        return PgConnections.open(
                PgConnections.Target.local(pg.config, "test"), ServerFixture.LIMIT);
    }

    private static String failure(Heartbeat heartbeat, ProcessIdentity server) {
        try {
            return heartbeat.ask(server, ServerFixture.LIMIT, _ -> "");
        } catch (SQLException e) {
            return e.toString();
        }
    }
}
