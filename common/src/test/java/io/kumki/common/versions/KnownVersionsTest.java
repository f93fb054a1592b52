package io.kumki.common.versions;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class KnownVersionsTest {

    @ParameterizedTest
    @CsvSource({
        "POSTGRESQL, postgres (PostgreSQL) 19rc1 (Debian 19~rc1-1), false",
        "POSTGRESQL, postgres (PostgreSQL) 19.12, false",
        "POSTGRESQL, postgres (PostgreSQL) 20devel, true",
        "PGBOUNCER, PgBouncer 1.26.1, false",
        "PGBOUNCER, PgBouncer 1.100.0, true",
        "PGBACKREST, pgBackRest 2.9, false",
        "PGBACKREST, pgBackRest 3.0, true",
        "ETCD, 3.5.30, false",
        "ETCD, 3.6.0-rc.1, true",
        "CITUS, 14.0-1, false",
        "CITUS, 14.1-1, true"
    })
    void onlyANewerVersionIsUntested(KnownVersions program, String printed, boolean untested) {
        assertThat(program.untested(Version.in(printed).orElseThrow()).isPresent())
                .isEqualTo(untested);
    }

    @Test
    void thePgBackRestForAnUnknownPostgresIsUnknown() {
        int newest = KnownVersions.POSTGRESQL.newest().numbers().getFirst();

        assertThat(KnownVersions.firstPgBackRestFor(newest)).isPresent();
        assertThat(KnownVersions.firstPgBackRestFor(newest + 1)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theManualHasTheSameTable(KnownVersions program) throws IOException {
        assertThat(Files.readString(Path.of("../docs/reference/compatibility.md")))
                .contains("| " + program.label() + " | " + program.range() + " |");
    }

    @Test
    void theReadmeNamesTheSameVersionsOfPostgres() throws IOException {
        assertThat(Files.readString(Path.of("../README.md")))
                .contains("PostgreSQL " + KnownVersions.POSTGRESQL.range());
    }
}
