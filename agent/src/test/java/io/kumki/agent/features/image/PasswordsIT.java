package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class PasswordsIT {

    @Test
    void aRestartLeavesLockedRolesLocked(@TempDir Path root) throws Exception {
        Path state = root.resolve("state");
        try (ServerFixture pg = new ServerFixture(root, "pg")) {
            pg.bootstrapped()
                    .sql(
                            "ALTER ROLE replicator NOLOGIN PASSWORD NULL",
                            "DROP OWNED BY rewinder",
                            "DROP ROLE rewinder");
            new PasswordVariables(state).update(pg.config, true);
            assertThat(ConfiguredRoles.rejected(pg.config)).isEmpty();
            assertThat(
                            pg.query(
                                    "SELECT string_agg(rolname, ',' ORDER BY rolname) FROM pg_roles WHERE rolcanlogin"))
                    .isEqualTo("postgres,rewinder");

            Files.writeString(
                    pg.dataDir().resolve("pg_hba.conf"),
                    "local all all trust\nhost all all 127.0.0.1/32 trust\n");
            String loaded = pg.query("SELECT pg_conf_load_time()");
            pg.sql("SELECT pg_reload_conf()");
            pg.observeUntil(_ -> !pg.query("SELECT pg_conf_load_time()").equals(loaded));
            pg.sql("ALTER ROLE postgres PASSWORD NULL");
            PostgresConfig without =
                    FakeContainer.in(root)
                            .postgres(
                                    "POSTGRESQL_PORT="
                                            + pg.port
                                            + ";POSTGRESQL_UNIX_SOCKET_DIRECTORIES="
                                            + pg.home);
            new PasswordVariables(state).update(without, true);
            assertThat(ConfiguredRoles.superuserHasPassword(without)).isFalse();

            PasswordVariables firstStart = new PasswordVariables(state);
            firstStart.clusterIsNew();
            firstStart.update(without, true);
            assertThat(ConfiguredRoles.superuserHasPassword(without)).isTrue();
            Path file = state.resolve("superuser_password");
            assertThat(file).content().matches("\\p{XDigit}{32}\n");
            assertThat(Files.getPosixFilePermissions(file))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
    }
}
