package io.kumki.ctl.install.machine;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalSoftwareTest {

    @Test
    void aPgBackRestThatIsTooOldForTheServerIsRefused(@TempDir Path bin) throws IOException {
        Path server =
                Files.writeString(
                        bin.resolve("postgres"), "#!/bin/sh\necho 'postgres (PostgreSQL) 19.1'\n");
        Files.setPosixFilePermissions(server, PosixFilePermissions.fromString("rwx------"));
        LocalSoftware software = new LocalSoftware(bin, bin.resolve("data"), false);

        assertThatThrownBy(() -> software.requireSuitsPgBackRest("pgBackRest 2.55.1"))
                .hasMessageContaining(
                        "pgBackRest 2.55.1 doesn't work with PostgreSQL 19, which needs 2.60 or later");
        assertThatCode(() -> software.requireSuitsPgBackRest("pgBackRest 2.60.0"))
                .doesNotThrowAnyException();
    }
}
