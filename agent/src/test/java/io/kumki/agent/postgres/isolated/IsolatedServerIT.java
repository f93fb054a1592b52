package io.kumki.agent.postgres.isolated;

import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup from a server with other limits is replayed beside its place, and then started. */
class IsolatedServerIT {

    private static final String STATE =
            "SELECT concat_ws(' ', current_setting('work_mem'), current_setting('temp_buffers'), current_setting('min_wal_size'), (SELECT gid FROM pg_prepared_xacts))";

    @Test
    void theReplayHasTheSettingsOfTheRealServerAndBothStart(@TempDir Path directory)
            throws Exception {
        try (ServerFixture source = new ServerFixture(directory, "source");
                ServerFixture copy = new ServerFixture(directory, "copy")) {
            source.bootstrapped("--wal-segsize=64").sql("ALTER SYSTEM SET temp_buffers = '9MB'");
            stop(source);
            source.copyTo(copy);
            ServerFixture.await(
                    source.server.applyConfiguration(
                            source.config(Map.of("max_prepared_transactions", "1"))));
            start(source);
            source.sql("BEGIN", "CREATE TABLE public.t ()", "PREPARE TRANSACTION 'late'");
            Path staged = Files.move(copy.dataDir(), copy.home.resolve("staged"));
            Files.writeString(staged.resolve("more.conf"), "work_mem = 7MB\n");
            Files.writeString(
                    staged.resolve("postgresql.base.conf"),
                    "min_wal_size = 80MB\nrecovery_target_name = 'stale'\ninclude '%s/more.conf'\n"
                            .formatted(copy.dataDir()),
                    APPEND);

            try (ServerHome home = ServerHome.create("kumki-test")) {
                PgConnections.Target target =
                        home.target(staged, Optional.of("postgres"), "postgres", "test");
                new IsolatedServer(new ServerSetup(copy.config), staged, home, staged, Map.of())
                        .recover(
                                List.of("restore_command=cp " + source.dataDir() + "/pg_wal/%f %p"),
                                new Cancellation(),
                                () -> {
                                    try (Connection connection =
                                            PgConnections.openPatiently(
                                                    target, ServerFixture.LIMIT)) {
                                        assertThat(Sql.value(connection, STATE))
                                                .contains("7MB 9MB 128MB late");
                                    }
                                });
            }
            Files.move(staged, copy.dataDir());
            start(copy);

            assertThat(copy.query(STATE)).isEqualTo("7MB 9MB 128MB late");
            assertThat(IsolatedServer.tryReplay(new ServerSetup(copy.config))).isEmpty();
            ServerSetup broken =
                    new ServerSetup(copy.config(Map.of("shared_preload_libraries", "missing")));
            assertThat(IsolatedServer.tryReplay(broken).orElseThrow()).contains("\"missing\"");
        }
    }

    private static void start(ServerFixture pg) {
        expectDone(pg.server.startAsPrimary(ServerFixture.LIMIT, new Cancellation()));
    }

    private static void stop(ServerFixture pg) {
        expectDone(pg.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));
    }
}
