package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeFlushTest {

    @Test
    void onlyAKernelThatReportsFailedWritesIsTrusted() {
        assertThat(List.of("5.8.0", "5.14.0-427.el9.x86_64", "6.1.0-18-amd64", "10.0"))
                .allMatch(VolumeFlush::reportsErrors);
        assertThat(List.of("5.4.0-150-generic", "5.7", "4.18.0-553.el8", "3.10.0"))
                .noneMatch(VolumeFlush::reportsErrors);
    }

    @Test
    void theFilesAndTheVolumeOfATablespaceCountToo(@TempDir Path top) throws IOException {
        Path data = top.resolve("data");
        Path inBase = Files.createDirectories(data.resolve("base/5"));
        Path outside = Files.createDirectories(top.resolve("space/PG_15_202209061/5"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        Files.createSymbolicLink(
                Files.createDirectory(data.resolve("pg_tblspc")).resolve("16384"),
                top.resolve("space"));
        for (int i = 1; i < VolumeFlush.MANY_FILES; i++) {
            Files.createFile(inBase.resolve(Integer.toString(i)));
        }
        assertThat(VolumeFlush.hasManyFiles(data)).isFalse();

        Files.createFile(outside.resolve("1"));

        assertThat(VolumeFlush.hasManyFiles(data)).isTrue();
        assertThat(VolumeFlush.call(data).command())
                .endsWith(data.toString(), top.resolve("space").toRealPath().toString());
    }
}
