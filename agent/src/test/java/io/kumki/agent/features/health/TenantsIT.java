package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.health.SelfTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks' work is bounded, and they say what they haven't read. */
class TenantsIT {
    private static final int DATABASES = 26;

    @Test
    void manyDatabasesAndRoles(@TempDir Path directory) throws Exception {
        try (ServerFixture pg =
                new ServerFixture(directory, "pg", Map.of("fsync", "off")).bootstrapped()) {
            for (int i = 1; i <= DATABASES; i++) {
                pg.sql("CREATE DATABASE tenant_" + i);
            }
            pg.sql(
                    "DO $$ BEGIN FOR i IN 1..150 LOOP EXECUTE format('CREATE ROLE app_%s LOGIN', i); END LOOP; END $$");

            try (Connection connection =
                    PgConnections.open(
                            PgConnections.Target.local(pg.config, "test"), ServerFixture.LIMIT)) {
                assertThat(ClientAccess.ofPrimary(connection, Set.of()))
                        .as("100 roles in ten databases, and one row for each other")
                        .hasSize(10 * 100 + DATABASES - 10);
            }

            DatabaseSurvey survey = new DatabaseSurvey();
            assertThat(failures(survey.run(pg.config)))
                    .singleElement()
                    .asString()
                    .contains("2 of 27 databases");
            assertThat(failures(survey.run(pg.config))).isEmpty();

            pg.sql("UPDATE pg_database SET datcollate = 'missing' WHERE datname = 'tenant_2'");
            Poll.until(
                    "a missing locale",
                    () ->
                            survey.run(pg.config).stream()
                                    .filter(result -> result.kind() == SelfTest.Kind.databases)
                                    .map(SelfTest::subject)
                                    .toList(),
                    List.of("tenant_2")::equals);

            Path rules = pg.dataDir().resolve("pg_hba.conf");
            Files.writeString(rules, "host tenant_1 all all reject\n" + Files.readString(rules));
            pg.sql("SELECT pg_reload_conf()");
            Poll.until(
                    "a refused database",
                    () -> failures(survey.run(pg.config)).toString(),
                    text -> text.contains("tenant_1 (") && text.contains("pg_hba.conf"));
        }
    }

    private static List<String> failures(List<SelfTest> results) {
        return results.stream().flatMap(result -> result.failure().stream()).toList();
    }
}
