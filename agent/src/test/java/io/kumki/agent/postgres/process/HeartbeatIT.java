package io.kumki.agent.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeartbeatIT {
    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(2);

    @Test
    void onlyALockExcusesALoginBeyondItsLimit(@TempDir Path directory) throws Exception {
        try (ServerFixture pg = new ServerFixture(directory, "pg").bootstrapped()) {
            ServerSetup installation = new ServerSetup(pg.config);
            ProcessIdentity server =
                    new ServerProcess(installation, ServerHooks.NONE).postmaster().orElseThrow();
            Heartbeat heartbeat =
                    new Heartbeat(installation, "test", ServerFixture.LIMIT, LOGIN_LIMIT);

            try (Connection vacuum =
                            PgConnections.open(
                                    PgConnections.Target.local(pg.config, "test"),
                                    ServerFixture.LIMIT);
                    Statement statement = vacuum.createStatement()) {
                statement.execute("BEGIN; LOCK pg_database");
                Poll.until(
                        "a login past its limit",
                        () -> failure(heartbeat, server),
                        text -> text.contains("timed out"));
                assertThat(heartbeat.onlyAwaitsLogin(server)).isTrue();
            }
            Poll.until("a login", () -> failure(heartbeat, server), String::isEmpty);
            heartbeat.close();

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

    private static String failure(Heartbeat heartbeat, ProcessIdentity server) {
        try {
            return heartbeat.ask(server, ServerFixture.LIMIT, _ -> "");
        } catch (SQLException e) {
            return e.toString();
        }
    }
}
