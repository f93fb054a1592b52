package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.sql.PgConnections;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Local logins to a server whose configuration has no {@code postgresql.pg_hba}. */
class LocalLoginsIT {

    private static final String LOOPBACK = "127.0.0.1";

    @TempDir private Path home;

    @Test
    void aNewClusterHasChecksumsAndTrustsOnlyWhatItsFileSays() throws Exception {
        try (ServerFixture pg = new ServerFixture(home, "pg")) {
            create(pg, withoutRules(pg, false), List.of(), "host all guest 127.0.0.1/32 trust");
            pg.sql("CREATE ROLE app LOGIN", "CREATE ROLE guest LOGIN");

            assertThat(admitted(pg, LOOPBACK, "postgres", "replicator", "rewinder", "app", "guest"))
                    .containsExactly("guest");
            assertThat(admitted(pg, pg.home.toString(), "replicator", "app")).isEmpty();
            assertThat(admitted(pg, pg.home.toString(), "postgres"))
                    .as("the server's system user")
                    .isNotEmpty();
            assertThat(pg.query("SHOW data_checksums")).isEqualTo("on");
        }
    }

    @Test
    void aSuperuserWithoutAPasswordIsReachedOnlyThroughTheSocket() throws Exception {
        try (ServerFixture pg = new ServerFixture(home, "pg")) {
            PostgresConfig usual = withoutRules(pg, false);
            Credentials admin =
                    new Credentials(Optional.of("admin"), Optional.empty(), new TreeMap<>());
            create(
                    pg,
                    usual.withRoles(role -> role.equals(usual.superuser()) ? admin : role),
                    List.of("--no-data-checksums"));

            assertThat(pg.observe().primary()).isTrue();
            assertThat(admitted(pg, LOOPBACK, "admin")).isEmpty();
            assertThat(pg.query("SHOW data_checksums")).isEqualTo("off");
        }
    }

    @Test
    void withoutAPasswordAndASocketNoClusterIsCreated() {
        try (ServerFixture pg =
                new ServerFixture(home, "pg", Map.of("unix_socket_directories", ""))) {
            pg.config =
                    withoutRules(pg, false)
                            .withRoles(role ->
                                    new Credentials(
                                            role.username(), Optional.empty(), new TreeMap<>()));
            await(pg.server.applyConfiguration(pg.config));

            assertThat(await(pg.server.bootstrap(bootstrap(List.of()), new Cancellation())))
                    .isInstanceOf(OperationResult.Failed.class)
                    .asString()
                    .contains("postgresql.authentication.superuser.password");
        }
    }

    @Test
    void anExistingClusterGuardsItsSuperusersAndKeepsItsApplications() throws Exception {
        try (ServerFixture pg = new ServerFixture(home, "pg")) {
            create(pg, withoutRules(pg, true), List.of("--auth=trust"));
            pg.sql("CREATE ROLE app LOGIN", "CREATE ROLE admin LOGIN SUPERUSER");
            String[] roles = {"postgres", "admin", "replicator", "rewinder", "app"};
            await(pg.server.applyConfiguration(pg.config));
            assertThat(admitted(pg, LOOPBACK, roles))
                    .as("the user's choice")
                    .containsExactly(roles);

            pg.sql("ALTER ROLE replicator PASSWORD 'other'");
            await(pg.server.applyConfiguration(withoutRules(pg, false)));
            assertThat(admitted(pg, LOOPBACK, roles))
                    .as("a guard would lock the agent out")
                    .containsExactly(roles);
            assertThat(pg.server.parameterProblems())
                    .singleElement()
                    .asString()
                    .contains("the role replicator doesn't have the password");

            pg.sql("ALTER ROLE replicator PASSWORD 'rep:pass'");
            await(pg.server.applyConfiguration(withoutRules(pg, false)));
            pg.observeUntil(_ -> admitted(pg, LOOPBACK, roles).equals(List.of("app")));
            assertThat(admitted(pg, pg.home.toString(), roles)).containsExactly("postgres", "app");
            assertThat(pg.server.parameterProblems()).isEmpty();

            String guarded = Files.readString(pg.dataDir().resolve("pg_hba.conf"));
            await(pg.server.applyConfiguration(withoutRules(pg, false)));
            assertThat(pg.dataDir().resolve("pg_hba.conf")).hasContent(guarded);
            assertThat(pg.query("SELECT current_user")).isEqualTo("postgres");

            pg.sql("ALTER ROLE app SUPERUSER", "ALTER ROLE replicator PASSWORD 'other'");
            await(pg.server.reload());
            assertThat(pg.server.parameterProblems())
                    .as("the new superuser is unguarded")
                    .hasSize(1);

            pg.sql("ALTER ROLE replicator PASSWORD 'rep:pass'");
            await(pg.server.reload());
            pg.observeUntil(_ -> admitted(pg, LOOPBACK, roles).isEmpty());
        }
    }

    private static PostgresConfig withoutRules(ServerFixture pg, boolean trusting) {
        return ServerFixture.changed(
                pg.config,
                pg.config.listen(),
                pg.config.files(),
                new PostgresConfig.Sockets(false, false, Optional.empty(), trusting),
                List.of(),
                List.of());
    }

    private static void create(
            ServerFixture pg, PostgresConfig config, List<String> options, String... rules) {
        pg.config = config;
        await(pg.server.applyConfiguration(config));
        expectDone(pg.server.bootstrap(bootstrap(options, rules), new Cancellation()));
        expectDone(pg.server.afterBootstrap(bootstrap(options, rules), new Cancellation()));
    }

    private static BootstrapConfig bootstrap(List<String> options, String... rules) {
        List<String> all = new ArrayList<>(List.of("--no-locale", "--no-sync"));
        all.addAll(options);
        return new BootstrapConfig(
                true,
                Map.of(),
                "initdb",
                all,
                List.of(),
                Map.of(),
                Optional.empty(),
                List.of(rules),
                BootstrapConfig.Listen.ALL,
                Optional.empty());
    }

    /** Those of the roles that get in without a password. */
    private static List<String> admitted(ServerFixture pg, String host, String... roles) {
        List<String> admitted = new ArrayList<>();
        for (String role : roles) {
            Credentials login =
                    new Credentials(Optional.of(role), Optional.empty(), new TreeMap<>());
            try (Connection _ =
                    PgConnections.openPatiently(
                            PgConnections.Target.of(pg.config, host, pg.port, login, "test"),
                            Duration.ofSeconds(10))) {
                admitted.add(role);
            } catch (SQLException e) {
                assertThat(e.getMessage()).contains("password");
            }
        }
        return admitted;
    }
}
