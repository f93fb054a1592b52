package io.kumki.agent.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataWatchTest {

    @Test
    void dataMayBeSetAsideButNotRemoved(@TempDir Path home) throws IOException {
        Path data = home.resolve("data");
        DataWatch watch = new DataWatch(List.of(data));
        watch.look();
        Path global = Files.createDirectories(data.resolve("global"));
        Files.createFile(global.resolve("pg_control"));
        watch.look();

        Path aside = Files.createDirectory(data.resolve(".kumki-old")).resolve("global");
        Files.move(global, aside);
        watch.look();
        assertThat(watch.removed()).isEmpty();

        Files.delete(aside.resolve("pg_control"));
        watch.look();
        assertThat(watch.removed()).containsExactly(data);
    }
}
