package io.kumki.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.config.InvalidConfigException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A configuration as editors save it is read alike, or refused with the cause. */
class SavedFilesTest {

    private static final String TEXT = "scope: shop\nname: zürich\ntags:\n  nosync: true\n";

    @TempDir Path directory;

    static Stream<String> harmless() {
        return Stream.of(
                "\ufeff" + TEXT,
                TEXT.replace("\n", "\r\n"),
                TEXT.replace("\n", "\r"),
                TEXT.replace("\n", "  \n"),
                TEXT.replace("true", "YES"),
                TEXT.replace("shop", "'shop'"));
    }

    @ParameterizedTest
    @MethodSource("harmless")
    void isReadAlike(String text) throws Exception {
        assertThat(load(text, "UTF-8").tree()).isEqualTo(load(TEXT, "UTF-8").tree());
    }

    static Stream<Arguments> spellings() {
        return Stream.of(
                argumentSet("byte-order mark", "^", "\ufeff"),
                argumentSet("Windows line ends", "\n", "\r\n"),
                argumentSet("blanks", ": ", " :   "),
                argumentSet("quoted numbers", ": (\\d+)\n", ": '$1'\n"),
                argumentSet("digit groups", "1048576", "1_048_576"),
                argumentSet("quoted booleans", ": (on|true)\\b", ": 'Yes'"),
                argumentSet("booleans as numbers", ": (on|true)\\b", ": 1"),
                argumentSet("upper-case parameter", "max_connections", "MAX_CONNECTIONS"),
                argumentSet("empty values", "^", "tags:\nlog:\nnamespace:\n"));
    }

    @ParameterizedTest
    @MethodSource("spellings")
    void theSampleOfTheInstallPageHasTheSameEffect(String pattern, String replacement)
            throws Exception {
        String sample = Configs.ofInstallPage();
        String saved = sample.replaceAll(pattern, replacement);

        assertThat(saved).isNotEqualTo(sample);
        assertThat(effect(saved)).isEqualTo(effect(sample));
    }

    private List<Object> effect(String text) throws Exception {
        NodeConfig node = NodeConfigReader.read(load(text, "UTF-8")).config();
        EffectiveConfig effective = EffectiveConfig.merge(node, node.bootstrap().dcs());
        return List.of(
                node.namespace(),
                node.rest(),
                node.etcd(),
                effective.postgres(),
                effective.settings());
    }

    static Stream<Arguments> unreadable() {
        return Stream.of(
                argumentSet("UTF-16", TEXT, "UTF-16", "save it as UTF-8"),
                argumentSet("code page", TEXT, "windows-1252", "save it as UTF-8"),
                argumentSet("tab", TEXT.replace("  ", "\t"), "UTF-8", "TAB"),
                argumentSet(
                        "no-break space",
                        TEXT.replace("name: ", "name:\u00a0"),
                        "UTF-8",
                        "line 2 has a no-break space"));
    }

    @ParameterizedTest
    @MethodSource("unreadable")
    void isRefusedWithTheCause(String text, String charset, String cause) {
        assertThatThrownBy(() -> load(text, charset))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining(cause);
    }

    private LocalConfig load(String text, String charset) throws Exception {
        Path file =
                Files.write(directory.resolve("node.yml"), text.getBytes(Charset.forName(charset)));
        return new LocalConfigLoader(Optional.of(file), Map.of()).load();
    }
}
