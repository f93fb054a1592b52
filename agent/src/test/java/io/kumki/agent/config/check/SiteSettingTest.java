package io.kumki.agent.config.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.dcs.cluster.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A mistake must not leave a member without its site. */
class SiteSettingTest {

    private final Path directory;

    SiteSettingTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "~", "''", "' '", "'a '", "no", "010", "[a]", "{a: b}"})
    void aWrongValueInAFileIsRefused(String value) throws Exception {
        Path file = write("a.yml", Configs.MINIMAL + "site: " + value);
        assertRefused(load(file, Map.of()), "site");
        assertRefused(load(directory, Map.of()), "site");
    }

    @ParameterizedTest
    @CsvSource({"PATRONI_SITE, ''", "KUMKI_SITE, ''", "KUMKI_SITE, ' '", "PATRONI_SITE, 'a '"})
    void aWrongVariableIsRefused(String name, String value) throws Exception {
        assertRefused(load(write("a.yml", Configs.MINIMAL), Map.of(name, value)), "site");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "010", "1e3"})
    void aVariableIsAlwaysText(String value) throws Exception {
        LocalConfig local =
                load(write("a.yml", Configs.MINIMAL + "site:"), Map.of("PATRONI_SITE", value));
        assertThat(read(local).site()).contains(new Site(value));
    }

    @Test
    void aLaterFileMayRemoveTheSite() throws Exception {
        write("a.yml", Configs.MINIMAL + "site: a");
        write("b.yml", "site:");
        assertThat(read(load(directory, Map.of())).site()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"synchronous_cross_site, prefer-remote", "etcd_sites, '{e1: 1}'", "etcd_sites, a"})
    void aWrongSettingForANewClusterIsRefused(String key, String value) throws Exception {
        Path file =
                write("a.yml", Configs.MINIMAL + "bootstrap: {dcs: {" + key + ": " + value + "}}");
        assertRefused(load(file, Map.of()), "bootstrap.dcs." + key);
    }

    private static void assertRefused(LocalConfig local, String path) {
        assertThatThrownBy(() -> read(local))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining(path);
        assertThat(StrictValidator.validate(local, true, ""))
                .filteredOn(problem -> problem.path().equals(path))
                .extracting(Problem::line)
                .singleElement()
                .asString()
                .containsAnyOf("must be", "has no value");
    }

    private Path write(String name, String text) throws Exception {
        return Files.writeString(directory.resolve(name), text);
    }

    private static LocalConfig load(Path path, Map<String, String> variables)
            throws InvalidConfigException {
        return new LocalConfigLoader(Optional.of(path), variables).load();
    }

    private static NodeConfig read(LocalConfig local) throws InvalidConfigException {
        return NodeConfigReader.read(local).config();
    }
}
