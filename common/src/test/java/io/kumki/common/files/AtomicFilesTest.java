package io.kumki.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFilesTest {

    /** The pooler compares the change time of pg_hba.conf with the server's last reload. */
    @Test
    void theSameContentTouchesAFileOnlyToCorrectItsMode(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("pg_hba.conf");
        AtomicFiles.replace(file, "rules", AtomicFiles.Access.OWNER);
        Object changed = Files.getAttribute(file, "unix:ctime");
        Path clock = directory.resolve("clock");
        do {
            Files.writeString(clock, "tick");
        } while (Files.getAttribute(clock, "unix:ctime").equals(changed));

        AtomicFiles.replace(file, "rules", AtomicFiles.Access.OWNER);
        assertThat(Files.getAttribute(file, "unix:ctime")).isEqualTo(changed);

        AtomicFiles.replace(file, "rules", AtomicFiles.Access.GROUP);
        assertThat(Files.getPosixFilePermissions(file)).contains(PosixFilePermission.GROUP_READ);
    }
}
