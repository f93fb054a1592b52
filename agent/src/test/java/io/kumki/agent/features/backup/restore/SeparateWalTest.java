package io.kumki.agent.features.backup.restore;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.KumkiFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SeparateWalTest {

    /** A new primary has that directory while it archives its predecessor's WAL. */
    @Test
    void onlyAForeignFilePreventsARestore(@TempDir Path home) throws IOException {
        Path wal = Files.createDirectory(home.resolve("wal"));
        Path data = Files.createDirectory(home.resolve("data"));
        Files.createSymbolicLink(data.resolve("pg_wal"), wal);
        Files.createDirectory(wal.resolve(KumkiFile.INHERITED.text()));
        SeparateWal separate = SeparateWal.of(data).orElseThrow();

        assertThatCode(separate::mustBeMovable).doesNotThrowAnyException();

        Files.createFile(wal.resolve("notes.txt"));
        assertThatThrownBy(separate::mustBeMovable).hasMessageContaining("notes.txt isn't WAL");
    }
}
