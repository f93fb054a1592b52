package io.kumki.ctl.install.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.ctl.install.system.LocalProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupPlaceTest {

    @Test
    void aRepositoryOfAnotherUserIsRefused(@TempDir Path repository) throws Exception {
        Path archive = Files.createDirectory(repository.resolve("archive"));
        if (Files.getAttribute(archive, "unix:uid").equals(0)) {
            Files.setAttribute(archive, "unix:uid", 104);
        }
        int owner = (int) Files.getAttribute(archive, "unix:uid");

        BackupPlace.requireOwner(repository, "shop", owner);
        assertThatThrownBy(() -> BackupPlace.requireOwner(repository, "shop", owner + 1))
                .hasMessageContainingAll(
                        "ID " + owner, "ID " + (owner + 1), "give postgres their ID");
    }

    @Test
    void theNewestBackupHasItsVersionAndTime() {
        String stanza =
                """
                {"db": [{"id": 1, "version": "15"}, {"id": 2, "version": "17"}],
                 "backup": [{"database": {"id": 1}, "timestamp": {"stop": 100}},
                            {"database": {"id": 2}, "timestamp": {"stop": 200}}]}
                """;

        assertThat(BackupPlace.newestOf(new LocalProgram(0, stanza, "").json()))
                .contains(new BackupPlace.Backup(17, Instant.ofEpochSecond(200)));
    }
}
