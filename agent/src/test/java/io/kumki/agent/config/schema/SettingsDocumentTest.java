package io.kumki.agent.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.merge.ResultingConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.config.Section;
import io.kumki.config.schema.KnownKeys;
import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Settings;
import io.kumki.config.source.YamlText;
import io.kumki.dcs.cluster.DynamicKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code docs/reference/settings.md} and the readers agree with {@link Settings}. {@code
 * -Dkumki.write-settings=true} regenerates the page's tables.
 */
class SettingsDocumentTest {

    private static final Path DOCS = Path.of("../docs");
    private static final Path PAGE = DOCS.resolve("reference/settings.md");

    private static final String SMALLEST_NODE =
            """
            scope: shop
            name: pg-1
            restapi: {listen: '10.0.0.1:8008'}
            etcd3: {hosts: etcd}
            postgresql:
              listen: 10.0.0.1:5432
              data_dir: /var/lib/postgresql/shop
              authentication: {superuser: {username: a}, replication: {username: b}}
            """;

    @TempDir private Path directory;

    @Test
    void everyKeyIsExplainedByItsOwnRowOrByThatOfItsMapping() {
        Set<String> sections =
                Settings.ALL.stream().map(Setting::parent).collect(Collectors.toSet());
        List<String> explained =
                Settings.ALL.stream()
                        .filter(setting -> !setting.meaning().isEmpty())
                        .map(Setting::path)
                        .toList();

        assertThat(Settings.ALL).extracting(Setting::path).doesNotHaveDuplicates();
        assertThat(Settings.ALL)
                .filteredOn(setting -> !sections.contains(setting.path()))
                .allSatisfy(setting ->
                        assertThat(explained).containsAnyOf(setting.path(), setting.parent()));
    }

    @Test
    void theDynamicKeysThatTheClientAcceptsAreDescribed() {
        assertThat(KnownKeys.SECTIONS.get("postgresql")).containsAll(DynamicKeys.POSTGRESQL);
    }

    @Test
    void aNodeRunsWithTheDescribedDefaults() throws Exception {
        String printed = ResultingConfig.print(load(SMALLEST_NODE));
        Map<String, ?> used = Section.of(YamlText.parse(printed, "defaults")).values();

        assertThat(Settings.ALL)
                .filteredOn(setting ->
                        setting.defaultValue().isPresent()
                                && Section.at(used, setting.path()) != null)
                .anyMatch(setting -> setting.path().equals("bootstrap.dcs.ttl"))
                .allSatisfy(setting ->
                        assertThat(Section.at(used, setting.path()))
                                .as(setting.path())
                                .hasToString(setting.defaultValue().orElseThrow().toString()));
    }

    @Test
    void theTablesAreThoseOfTheDescriptions() throws IOException {
        String current = SettingsPage.regenerated(Files.readString(PAGE));

        if (Boolean.getBoolean("kumki.write-settings")) {
            Files.writeString(PAGE, current);
        }
        assertThat(PAGE).as("update it with -Dkumki.write-settings=true").hasContent(current);
    }

    /** {@code make test-all ONLY=packages} starts a cluster with it. */
    @Test
    void theExampleOfTheInstallPageIsReadWithoutAWarning() throws Exception {
        assertThat(NodeConfigReader.read(load(Configs.ofInstallPage())).warnings()).isEmpty();
    }

    private LocalConfig load(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("kumki.yml"), yaml);
        return new LocalConfigLoader(Optional.of(file), Map.of()).load();
    }
}
