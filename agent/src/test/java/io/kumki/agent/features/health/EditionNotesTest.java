package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.health.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EditionNotesTest {

    private static final String NODE =
            """
            scope: shop
            name: pg-1
            restapi: {listen: '10.0.0.1:8008'}
            etcd3: {hosts: etcd}
            postgresql:
              listen: 10.0.0.1:5432
              data_dir: /var/lib/postgresql/shop
              authentication: {superuser: {username: a}, replication: {username: b}}
            backup: {enabled: true}
            """;

    @TempDir private Path directory;

    @Test
    void theOldestClusterHasANoteForEachSaferDefault() throws Exception {
        install("name: shop\n");

        assertThat(remedies(Map.of()))
                .satisfiesExactly(
                        remedy -> assertThat(remedy).contains("max_slot_wal_keep_size"),
                        remedy -> assertThat(remedy).contains("logging_collector"),
                        remedy -> assertThat(remedy).contains("interval_hours"),
                        remedy -> assertThat(remedy).contains("haproxy_address"),
                        remedy -> assertThat(remedy).contains("default_stall_timeout=30"));
    }

    @Test
    void eachRemedyEndsItsNote() throws Exception {
        install("edition: 2 # 0.5\n");
        assertThat(remedies(Map.of("edition", "0.5"))).hasSize(3);

        Map<String, Object> adopted = Map.of("edition", "0.5", "default_stall_timeout", 30);
        assertThat(remedies(adopted)).hasSize(2);

        install("name: shop\nhaproxy_address: 127.0.0.1\nedition: 2 # 0.5\n");
        assertThat(remedies(adopted)).singleElement().asString().contains("BATCH");

        install("edition: 2 # 0.6\n");
        assertThat(remedies(adopted)).isEmpty();
    }

    @Test
    void withoutARecordOnlyTheSettingsCount() throws Exception {
        install("edition: 2\n");

        assertThat(remedies(Map.of()))
                .anyMatch(remedy -> remedy.contains("stall"))
                .noneMatch(remedy -> remedy.contains("cluster.yml"));
        assertThat(remedies(Map.of("primary_stall_timeout", 30)))
                .noneMatch(remedy -> remedy.contains("stall"));
    }

    @Test
    void aDefaultOfItsOwnEditionWasTurnedOffOnPurpose() throws Exception {
        install("edition: 2 # 0.6\n");

        assertThat(remedies(Map.of("edition", 0.6))).isEmpty();
    }

    @Test
    void aClusterFromHandWrittenFilesHasNoEdition() throws Exception {
        assertThat(remedies(Map.of())).isEmpty();
    }

    private void install(String description) throws Exception {
        Files.writeString(
                Files.createDirectories(directory.resolve("installed")).resolve("cluster.yml"),
                description);
    }

    private List<String> remedies(Map<String, Object> dynamic) throws Exception {
        Optional<Path> file = Optional.of(Files.writeString(directory.resolve("kumki.yml"), NODE));
        NodeConfig node =
                NodeConfigReader.read(new LocalConfigLoader(file, Map.of()).load()).config();
        EffectiveConfig effective = EffectiveConfig.merge(node, dynamic);
        List<Finding> findings =
                EditionNotes.of(node, effective.postgres(), effective.settings(), file);
        assertThat(findings).allMatch(finding -> finding.severity() == Finding.Severity.NOTE);
        return findings.stream().map(Finding::remedy).toList();
    }
}
