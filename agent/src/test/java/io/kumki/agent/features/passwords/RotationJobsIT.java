package io.kumki.agent.features.passwords;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PasswordPair.InForce;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RotationJobsIT {
    /** A soft hyphen and a no-break space are normalised before SCRAM hashes a password. */
    private static final String NEXT = "it's: \\n\u00e9w\u00ad\u00a0$1";

    @Test
    void aNewAgentGetsInAndNeverSetsTheOldPassword(@TempDir Path root) throws Exception {
        try (ServerFixture pg = new ServerFixture(root, "pg")) {
            pg.bootstrapped();
            PostgresConfig both =
                    pg.config.withRoles(role ->
                            new Credentials(
                                    role.username(),
                                    role.password(),
                                    role.options(),
                                    role.password()
                                            .map(old ->
                                                    new PasswordPair(old, NEXT, InForce.UNKNOWN))));
            RotationJobs jobs = new RotationJobs(both);
            ProcedureRun run =
                    new ProcedureRun(
                            ProcedureKind.PASSWORD_ROTATION,
                            1,
                            Phase.COMMITTED,
                            "SET",
                            new TreeMap<>(jobs.offer().values()),
                            new TreeMap<>(),
                            "");
            assertThat(new RotationJobs(pg.config).set(run).text())
                    .contains("next_password for no role");

            assertThat(jobs.set(run).ok()).isTrue();

            assertThat(ConfiguredRoles.rejected(pg.config)).hasSize(3);
            assertThat(ConfiguredRoles.rejected(both))
                    .as("what a container would set at its start")
                    .isEmpty();
            assertThat(
                            PgConnections.acceptedForReplication(
                                            PgConnections.Target.localReplication(both, "test"))
                                    .flatMap(Credentials::password))
                    .contains(NEXT);
            // as after a restore
            ConfiguredRoles.repair(both, both.rotatingRoles());
            try (Connection connection = jobs.openLocal()) {
                for (Credentials role : both.rotatingRoles()) {
                    assertThat(Verifiers.hasNext(connection, role)).as("%s", role).isTrue();
                }
            }
        }
    }
}
