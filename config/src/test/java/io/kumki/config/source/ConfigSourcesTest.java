package io.kumki.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.config.InvalidConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigSourcesTest {

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "off | false",
                "on | true",
                "'off' | off",
                "0644 | 420",
                "0o17 | 0o17",
                "10:20 | 620",
                "2024-01-31 | 2024-01-31",
                "2026-12-18 10:32:40.942811 | 2026-12-18 10:32:40.942811",
                "2026-12-18T10:32:40+02:00 | 2026-12-18T10:32:40+02:00",
                ".nan | NaN",
                "127.0.0.1:8008 | 127.0.0.1:8008"
            })
    void readsYaml11AsExistingFilesMeanIt(String yaml, String text) throws Exception {
        Object value = tree("key: " + yaml).get("key");

        assertThat(String.valueOf(value)).isEqualTo(text);
    }

    @Test
    void takesTheLastOfDuplicateKeysAndFollowsMergeKeys() throws Exception {
        assertThat(tree("a: 1\na: 2\nb: &x {c: 3}\nd: {<<: *x, e: 4}"))
                .containsEntry("a", 2)
                .containsEntry("d", Map.of("c", 3, "e", 4));
    }

    /** It would end an agent that reloads it. */
    @Test
    void refusesMoreThanAnAgentHolds() throws Exception {
        Path file = directory.resolve("n.yml");
        Files.writeString(file, "a: " + "x".repeat(1 << 20));
        assertThatThrownBy(() -> load(file)).hasMessageContaining("1,048,576 bytes");
        Files.writeString(file, "a: [" + "0,".repeat(40_000) + "0]");
        assertThatThrownBy(() -> load(file)).hasMessageContaining("40,000 keys");
        Files.writeString(file, "a: [" + "0,".repeat(30_000) + "0]");
        Files.writeString(directory.resolve("o.yml"), "b: [" + "0,".repeat(30_000) + "0]");
        assertThatThrownBy(() -> load(directory)).hasMessageContaining("40,000 keys");
    }

    @Test
    void takesFiftyLevelsAndNoMore() throws Exception {
        assertThat(tree("a: " + "[".repeat(49) + "1" + "]".repeat(49))).containsKey("a");
        for (String text :
                List.of(
                        "[".repeat(50),
                        "[".repeat(100_000),
                        "{a: ".repeat(100_000),
                        "- ".repeat(100_000))) {
            assertThatThrownBy(() -> tree("a:\n  " + text))
                    .hasMessageContaining("is nested more than 50 levels deep in line 2");
        }
    }

    @Test
    void refusesALongTextThatAliasesRepeatAsValuesOrKeys() {
        String anchor = "a: &a " + "x".repeat(100_000) + "\n";
        for (String use : List.of("b: [%s]", "? [%s]\n: b")) {
            assertThatThrownBy(() -> tree(anchor + use.formatted("*a,".repeat(30_000))))
                    .hasMessageContaining("unfolds");
        }
    }

    @Test
    void saysFileLineAndColumnOfBrokenYaml() throws IOException {
        Path file = Files.writeString(directory.resolve("n.yml"), "a: 1\nb: [1,\n c: ]}\n");

        assertThatThrownBy(() -> load(file))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("is not valid YAML at line 3, column 6");
    }

    @Test
    void refusesTextThatUnfoldsIntoAHugeTree() throws IOException {
        StringBuilder bomb = new StringBuilder("a0: &a0 [x, x, x, x, x, x, x, x]\n");
        for (int i = 1; i < 9; i++) {
            String alias = "*a" + (i - 1);
            bomb.append(
                    "a"
                            + i
                            + ": &a"
                            + i
                            + " ["
                            + String.join(", ", alias, alias, alias, alias, alias)
                            + "]\n");
        }
        Path file = Files.writeString(directory.resolve("n.yml"), bomb);

        assertThatThrownBy(() -> load(file))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining("unfolds");
    }

    @Test
    void reportsAFileThatIsNoText() throws IOException {
        Path file = Files.write(directory.resolve("n.yml"), new byte[] {(byte) 0xff, 0, 1});

        assertThatThrownBy(() -> load(file)).hasMessageContaining("not UTF-8");
    }

    private static Map<String, @Nullable Object> tree(String yaml) throws InvalidConfigException {
        return ConfigSources.mapping(yaml, "test", new ArrayList<>());
    }

    private static void load(Path path) throws InvalidConfigException {
        ConfigSources.files(path, new TreeMap<>(), new ArrayList<>());
    }
}
