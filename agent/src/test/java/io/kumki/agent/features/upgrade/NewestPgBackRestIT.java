package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.NewestPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whether a pgBackRest is accepted for an upgrade to the newest PostgreSQL. */
class NewestPgBackRestIT {
    private static final Path TOO_OLD = NewestPrograms.EARLIER.resolve("backup/pgbackrest");

    @TempDir static Path directory;
    private static Path empty;

    @BeforeAll
    static void createCluster() {
        NewestPrograms.assumePresent();
        empty = directory.resolve("shelf/new");
        ProgramRun initdb =
                Programs.run(
                        ProgramCall.of(
                                List.of(
                                        NewestPrograms.BIN + "/initdb",
                                        "--no-sync",
                                        empty.toString())));
        assertThat(initdb.succeeded()).as(initdb.summary()).isTrue();
    }

    @Test
    void theTableAnswersForKnownVersions() throws IOException {
        assertThat(new PgBackRestCheck(TOO_OLD.toString(), empty).obstacle().orElseThrow())
                .contains("doesn't work with PostgreSQL 19, which needs 2.60 or later");
        assertThat(new PgBackRestCheck(NewestPrograms.PGBACKREST.toString(), empty).obstacle())
                .isEmpty();
    }

    @Test
    void anUnknownPgBackRestIsTried() throws IOException {
        assertThat(asFutureRelease(TOO_OLD).obstacle().orElseThrow())
                .contains(
                        "pgBackRest 9.0 can't archive the WAL of PostgreSQL 19", "control version");
        assertThat(asFutureRelease(NewestPrograms.PGBACKREST).obstacle()).isEmpty();
        assertThat(empty.resolveSibling(".").toFile().list()).containsExactly("new");
    }

    @Test
    void anUnknownPostgresIsTried() throws IOException {
        Path version = empty.resolve("PG_VERSION");
        String real = Files.readString(version);
        Files.writeString(version, "99\n");
        try {
            assertThat(new PgBackRestCheck(TOO_OLD.toString(), empty).obstacle().orElseThrow())
                    .contains("can't archive the WAL of PostgreSQL 99", "control version");
        } finally {
            Files.writeString(version, real);
        }
    }

    private static PgBackRestCheck asFutureRelease(Path program) throws IOException {
        Path script =
                Files.writeString(
                        directory.resolve("pgbackrest"),
                        "#!/bin/sh\n[ \"$1\" != version ] || exec echo pgBackRest 9.0\nexec "
                                + program
                                + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return new PgBackRestCheck(script.toString(), empty);
    }
}
