package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.health.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InstalledVersionsTest {

    @Test
    void newerProgramsAreNotesAndAnUpgradeIsNoticedAtOnce(@TempDir Path data) throws Exception {
        Path pooler =
                Files.writeString(data.resolve("pgbouncer"), "#!/bin/sh\necho PgBouncer 1.99.2\n");
        Files.setPosixFilePermissions(pooler, PosixFilePermissions.fromString("rwx------"));
        NodeConfig node =
                Configs.readingWith(
                                "{postgresql: {data_dir: %s}, pgbouncer: {enabled: true, program: %s}}"
                                        .formatted(data, pooler))
                        .config();
        PostgresConfig postgres = EffectiveConfig.merge(node, Map.of()).postgres();
        InstalledVersions versions = new InstalledVersions(() -> node, () -> postgres);

        Files.writeString(data.resolve("PG_VERSION"), "19\n");
        assertThat(versions.ofPrograms())
                .singleElement()
                .extracting(Finding::problem)
                .asString()
                .startsWith("PgBouncer 1.99.2 is newer");

        Files.writeString(data.resolve("PG_VERSION"), "99\n");
        assertThat(versions.ofPrograms())
                .hasSize(2)
                .allMatch(finding -> finding.severity() == Finding.Severity.NOTE)
                .anyMatch(finding -> finding.problem().startsWith("PostgreSQL 99 is newer"));
    }
}
