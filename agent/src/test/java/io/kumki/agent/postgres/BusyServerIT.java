package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Stall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A primary that is only slow must not count as silent, and one that is broken must be noticed. */
class BusyServerIT {

    @TempDir private Path directory;

    @Test
    void lockedCatalogsAndSlowLoginsAreNoSilence() throws SQLException {
        try (ServerFixture pg =
                new ServerFixture(directory, "pg", Map.of("wal_level", "logical")).bootstrapped()) {
            pg.sql("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
            expectDone(pg.server.setSynchronousStandbyNames(Optional.of("other")));
            pg.observeUntil(LocalServer::primary);

            try (Connection vacuum = pg.connect();
                    Statement statement = vacuum.createStatement()) {
                statement.execute("BEGIN; LOCK pg_authid, pg_database, pg_db_role_setting");

                assertThat(pg.observeUntil(LocalServer::primary).answer())
                        .get()
                        .isInstanceOfSatisfying(
                                LocalServer.Answer.Primary.class,
                                primary ->
                                        assertThat(primary.slots().getFirst().database())
                                                .isEqualTo("postgres"));
                expectDone(pg.server.setSynchronousStandbyNames(Optional.empty()));
                LocalPostgres restarted = pg.anotherAgent().server;
                assertThat(await(restarted.observe()).answer()).as("its login waits").isEmpty();
                assertThat(await(restarted.observe()).silent()).isFalse();
                await(restarted.close());
            }

            pg.sql("ALTER SYSTEM SET pre_auth_delay = 6", "SELECT pg_reload_conf()");
            ServerFixture restarted = pg.anotherAgent();
            restarted.observeUntil(LocalServer::primary);
            await(restarted.server.close());
        }
    }

    @Test
    void aDeletedSocketIsNamedAndLostSharedMemoryIsAStall() throws IOException, SQLException {
        try (ServerFixture pg = new ServerFixture(directory, "pg").bootstrapped()) {
            pg.observeUntil(LocalServer::primary);
            PostgresConfig bySocket =
                    ServerFixture.changed(
                            pg.config,
                            pg.config.listen(),
                            pg.config.files(),
                            new PostgresConfig.Sockets(true, true, Optional.empty(), false),
                            pg.config.pgHba(),
                            List.of());
            Path socket = pg.home.resolve(".s.PGSQL." + pg.port);
            Files.delete(socket);
            assertThatThrownBy(() ->
                            PgConnections.open(
                                    PgConnections.Target.local(bySocket, "test"),
                                    ServerFixture.LIMIT))
                    .hasMessageContainingAll(socket + " doesn't exist", "kumkictl restart");

            // the statistics outgrow their first memory, so each new session must open a file
            pg.sql(
                    "DO $$ BEGIN FOR i IN 1..1000 LOOP EXECUTE format('CREATE TABLE public.t%s ()', i); END LOOP; END $$");
            String mapped =
                    "SELECT DISTINCT (regexp_matches(pg_read_file('/proc/self/maps'), '/dev/shm/PostgreSQL[.0-9]*', 'g'))[1]";
            try (Connection connection = pg.connect()) {
                for (List<Optional<String>> file : Sql.textRows(connection, mapped)) {
                    Files.delete(Path.of(file.getFirst().orElseThrow()));
                }
            }
            pg.server.onProcessChange(() -> {});

            pg.observeUntil(seen ->
                    seen.health().stall().map(Stall::cause).orElse(null)
                            == Stall.Cause.NO_SESSIONS);
        }
    }
}
