package io.kumki.agent.features.passwords;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.features.citus.CitusProbes;
import io.kumki.agent.features.citus.StandIn;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.common.sql.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A coordinator and a worker with a stand-in for Citus. */
class SharedSuperuserIT {

    private static final CitusSettings CITUS = new CitusSettings(0, "postgres");
    private static final String NEXT = "it's the \\ following-secret";

    @Test
    void allGroupsChangeTogetherOrNoneDoes(@TempDir Path root) throws Exception {
        try (ServerFixture c = StandIn.server(root, "c");
                ServerFixture a = StandIn.server(root, "a")) {
            c.sql("SELECT citus_add_node('127.0.0.1', " + a.port + ", 1, 'primary', 'default')");
            SharedSuperuser shared = new SharedSuperuser(CITUS, with(c, NEXT));
            assertThat(shared.obstacle().orElseThrow().text())
                    .startsWith("group 1 doesn't take part");
            new RotationJobs(with(a, "another")).offer();
            assertThat(shared.obstacle()).isPresent();
            new RotationJobs(with(a, NEXT)).offer();
            assertThat(shared.obstacle()).isEmpty();
            a.sql(
                    "SET allow_system_table_mods = on",
                    "ALTER TABLE pg_dist_authinfo RENAME TO away");
            assertThatThrownBy(shared::set).isInstanceOf(SQLException.class);
            assertThat(new CitusProbes(CITUS, c.config).unreachedGroups())
                    .as("with the old password")
                    .isEmpty();
            a.sql(
                    "SET allow_system_table_mods = on",
                    "ALTER TABLE away RENAME TO pg_dist_authinfo");

            shared.set();
            shared.set();

            assertThat(new CitusProbes(CITUS, with(c, NEXT)).unreachedGroups()).isEmpty();
            for (ServerFixture server : List.of(c, a)) {
                PostgresConfig config = with(server, NEXT);
                try (Connection connection = new RotationJobs(config).openLocal()) {
                    assertThat(Verifiers.hasNext(connection, config.superuser())).isTrue();
                    assertThat(
                                    Sql.textRows(
                                                    connection,
                                                    "SELECT authinfo FROM pg_dist_authinfo")
                                            .toString())
                            .contains("following-secret");
                }
                try (Stream<Path> logs = Files.list(server.home.resolve("log"))) {
                    assertThat(logs)
                            .isNotEmpty()
                            .allSatisfy(log ->
                                    assertThat(log)
                                            .content()
                                            .doesNotContain("following-secret", "SCRAM-SHA-256$"));
                }
            }
        }
    }

    private static PostgresConfig with(ServerFixture server, String next) {
        return server.config.withRoles(role ->
                role.equals(server.config.superuser())
                        ? new Credentials(
                                role.username(),
                                role.password(),
                                role.options(),
                                Optional.of(
                                        new PasswordPair(
                                                role.password().orElseThrow(),
                                                next,
                                                PasswordPair.InForce.OLD)))
                        : role);
    }
}
