package io.kumki.agent.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryIdentityTest {
    @Test
    void anotherDirectoryAtTheSamePathIsNotWhereAProcessWorks(@TempDir Path home)
            throws IOException {
        Path data = Files.createDirectory(home.resolve("data"));
        Process process = new ProcessBuilder("cat").directory(data.toFile()).start();
        try {
            Path moved = Files.move(data, home.resolve("moved"));
            Files.createDirectory(data);

            assertThat(DirectoryIdentity.whereWorks(process.pid()))
                    .isPresent()
                    .isEqualTo(DirectoryIdentity.of(moved))
                    .isNotEqualTo(DirectoryIdentity.of(data));
        } finally {
            process.destroy();
        }
    }
}
