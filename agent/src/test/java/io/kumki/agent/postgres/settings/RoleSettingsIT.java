package io.kumki.agent.postgres.settings;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.agent.postgres.LocalPostgres;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.health.ServerFacts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In each role, a real server admits only the database role of the same name. */
class RoleSettingsIT {

    private static final List<String> ROLES = List.of("primary", "replica", "standby_leader");
    private static final StandbyTarget REMOTE =
            new StandbyTarget(StandbyTarget.Source.REMOTE, Optional.empty(), Optional.empty());

    private ServerFixture pg;
    private LocalPostgres server;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        pg = new ServerFixture(directory, "pg-1").bootstrapped();
        ROLES.forEach(role -> pg.sql("CREATE ROLE \"" + role + "\" LOGIN"));
        server = pg.server;
        await(server.applyConfiguration(config("")));
        assertRole("primary");
    }

    @AfterEach
    void end() {
        await(server.close());
        pg.anotherAgent().close();
    }

    @Test
    void eachRoleHasItsSettingsWhenItsOperationEnds() throws Exception {
        demote();
        assertRole("replica");

        assertThat(await(server.follows(REMOTE))).isFalse();
        expectDone(server.follow(REMOTE));
        await().untilAsserted(() -> assertRole("standby_leader"));

        replaceAgent();
        await(server.applyConfiguration(config("")));
        assertRole("standby_leader");

        expectDone(server.promote(LIMIT, new Cancellation()));
        assertRole("primary");

        demote();
        stop();
        expectDone(server.holdClientsOff());
        expectDone(server.startAsPrimary(LIMIT, new Cancellation()));
        assertThat(admitted()).isEmpty();
        expectDone(server.admitClients());
        await().untilAsserted(() -> assertRole("primary"));
    }

    @Test
    void thePrimarysRulesComeBeforeThePromotionAndGoIfItFails() throws Exception {
        demote();
        Path login = pg.home.resolve("login");
        String script =
                "sh -c '%s/psql -h 127.0.0.1 -p %d -Atc \"SELECT pg_is_in_recovery()\" postgres primary > %s; false'"
                        .formatted(InstalledPostgres.BIN, pg.port, login);
        await(server.applyConfiguration(config("pre_promote: |-\n    " + script)));

        assertThat(await(server.promote(LIMIT, new Cancellation())))
                .isInstanceOf(OperationResult.Failed.class);

        assertThat(Files.readString(login)).isEqualTo("t\n");
        assertRole("replica");
    }

    @Test
    void aServerNeverBecomesThePrimaryWithAStandbysRules() throws Exception {
        demote();
        await(server.applyConfiguration(config("pg_hba_primary: [host all all nonsense]")));

        assertThat(await(server.promote(LIMIT, new Cancellation())).toString())
                .contains("refuses the primary's pg_hba");
        assertRole("replica");

        stop();
        assertThat(await(server.startAsPrimary(LIMIT, new Cancellation())))
                .isInstanceOf(OperationResult.Failed.class);
    }

    @Test
    void theAgentFindsTheRoleOfAServerThatItHasNotChanged() throws Exception {
        demote();
        replaceAgent();
        expectDone(server.restart(LIMIT, new Cancellation()));
        assertRole("replica");

        pg.sql("SELECT pg_promote()");
        await().untilAsserted(() -> {
            await(server.observe());
            assertRole("primary");
        });
    }

    @Test
    void doctorComparesNoParameterOfARoleButSeesAnUnsafeValue() throws Exception {
        await(
                server.applyConfiguration(
                        config("parameters_primary: {work_mem: 5MB, synchronous_commit: local}")));

        try (Connection connection = PgConnections.open(Target.local(pg.config, "test"), LIMIT)) {
            Sql.execute(connection, "RESET synchronous_commit"); // as the health checks do
            assertThat(ServerFacts.read(connection).parameters())
                    .doesNotContainKey("work_mem")
                    .containsEntry("synchronous_commit", "local");
        }
    }

    private void replaceAgent() throws Exception {
        await(server.close());
        server = new LocalPostgres(config(""));
    }

    private void demote() {
        stop();
        expectDone(server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));
    }

    private void stop() {
        expectDone(server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
    }

    private void assertRole(String role) {
        assertThat(admitted()).containsExactly(role);
        assertThat(pg.query("SHOW shop.role")).isEqualTo(role);
        assertThat(pg.dataDir().resolve("pg_ident.conf"))
                .content()
                .endsWith("map " + role + " postgres\n");
    }

    private List<String> admitted() {
        return ROLES.stream().filter(this::admits).toList();
    }

    private boolean admits(String role) {
        var client =
                new PostgresConfig.Credentials(
                        Optional.of(role), Optional.empty(), new TreeMap<>());
        try {
            PgConnections.open(Target.of("127.0.0.1", pg.port, "postgres", client, "test"), LIMIT)
                    .close();
            return true;
        } catch (SQLException e) {
            assertThat(e.getSQLState()).isEqualTo("28000");
            return false;
        }
    }

    /** The standby leader's settings are the general ones. */
    private PostgresConfig config(String local) throws Exception {
        String node =
                """
                postgresql:
                  listen: 127.0.0.1:%d
                  data_dir: %s
                  bin_dir: %s
                  pgpass: %s/pgpass
                  parameters: {unix_socket_directories: '', shared_buffers: 16MB, shop.role: standby_leader}
                  %s
                """
                        .formatted(pg.port, pg.dataDir(), InstalledPostgres.BIN, pg.home, local);
        StringBuilder dynamic = new StringBuilder("postgresql:\n");
        for (String role : ROLES) {
            String suffix = role.equals("standby_leader") ? "" : "_" + role;
            dynamic.append(
                    """
                      parameters%1$s: {shop.role: %2$s}
                      pg_ident%1$s: [map %2$s postgres]
                      pg_hba%1$s: ['host all,replication postgres,replicator,%2$s 127.0.0.1/32 trust']
                    """
                            .formatted(suffix, role));
        }
        return EffectiveConfig.merge(
                        Configs.readingWith(node).config(), Configs.tree(dynamic.toString()))
                .postgres();
    }
}
