package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpareRoomTest {

    @Test
    void aReplacementWithoutRoomUsesNoNewFileAndCanBeRepeated(@TempDir Path directory)
            throws IOException {
        Path file = directory.resolve("postgresql.conf");
        SpareRoom.replace(file, "first", AtomicFiles.Access.in(directory));
        Path spare = directory.resolve(".kumki-spare");
        Object fileInode = Files.getAttribute(file, "unix:ino");
        Object spareInode = Files.getAttribute(spare, "unix:ino");

        SpareRoom.swap(file, "second", spare);
        SpareRoom.swap(file, "third", spare);

        assertThat(file).hasContent("third");
        assertThat(spare).hasContent("second");
        assertThat(Files.getAttribute(file, "unix:ino")).isEqualTo(fileInode);
        assertThat(Files.getAttribute(spare, "unix:ino")).isEqualTo(spareInode);
        assertThat(directory).isDirectoryNotContaining("glob:**.new");
    }
}
