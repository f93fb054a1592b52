package io.kumki.agent.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DynamicConfigCacheTest {

    @TempDir Path dataDir;

    @BeforeEach
    void holdADatabase() throws IOException {
        Files.writeString(dataDir.resolve("PG_VERSION"), "15\n");
    }

    @Test
    void readsWhatItWrote() throws IOException {
        DynamicConfigCache cache = new DynamicConfigCache(dataDir);
        Map<String, Object> values = Map.of("ttl", 30, "slots", Map.of("a", List.of(1, "x", true)));

        assertThat(cache.read()).isEmpty();
        assertThat(cache.write(Map.of())).isTrue();
        assertThat(cache.write(values)).isTrue();

        assertThat(cache.read()).contains(values);
        assertThat(dataDir.toFile().list()).containsOnly("PG_VERSION", "patroni.dynamic.json");
    }

    @Test
    void removesWhatAKilledAgentLeft() throws IOException {
        Files.writeString(dataDir.resolve("patroni.dynamic.json.new"), "{\"tt");

        new DynamicConfigCache(dataDir).write(Map.of("ttl", 30));

        assertThat(dataDir.toFile().list()).containsOnly("PG_VERSION", "patroni.dynamic.json");
    }

    @Test
    void opensTheFileToTheGroupOnlyInAnOpenDataDirectory() throws IOException {
        assertThat(modeIn("rwx------")).isEqualTo("rw-------");
        assertThat(modeIn("rwxr-x---")).isEqualTo("rw-r-----");
    }

    @Test
    void writesNothingWithoutADataDirectory() throws IOException {
        assertThat(new DynamicConfigCache(dataDir.resolve("no")).write(Map.of())).isFalse();
    }

    @Test
    void leavesAnEmptyDirectoryEmpty(@TempDir Path empty) throws IOException {
        assertThat(new DynamicConfigCache(empty).write(Map.of("ttl", 30))).isFalse();

        assertThat(empty).isEmptyDirectory();
    }

    @Test
    void staysWithTheDataThatARestoreMovesAwayMeanwhile(@TempDir Path shelf) throws IOException {
        Path kept = shelf.resolve("kept");
        Map<String, Object> movesTheDataWhenRead =
                new AbstractMap<>() {
                    @Override
                    public Set<Entry<String, Object>> entrySet() {
                        exchangeOnce(kept);
                        return Map.<String, Object>of("ttl", 30).entrySet();
                    }
                };

        new DynamicConfigCache(dataDir).write(movesTheDataWhenRead);

        assertThat(dataDir).isEmptyDirectory();
        assertThat(new DynamicConfigCache(kept).read()).contains(Map.of("ttl", 30));
    }

    @Test
    void namesTheFileThatHoldsNoObject() throws IOException {
        for (String content : List.of("", "[1]", "{\"a\"", "x")) {
            Files.writeString(dataDir.resolve("patroni.dynamic.json"), content);

            assertThatThrownBy(() -> new DynamicConfigCache(dataDir).read())
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("patroni.dynamic.json is ignored");
        }
    }

    private void exchangeOnce(Path kept) {
        try {
            if (Files.notExists(kept)) {
                Files.move(dataDir, kept);
                Files.createDirectory(dataDir);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String modeIn(String directoryMode) throws IOException {
        Files.setPosixFilePermissions(dataDir, PosixFilePermissions.fromString(directoryMode));
        new DynamicConfigCache(dataDir).write(Map.of());
        return PosixFilePermissions.toString(
                Files.getPosixFilePermissions(dataDir.resolve("patroni.dynamic.json")));
    }
}
