package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.PgPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

public class ControlFileIT {

    @Test
    void readsTheSameAsPgControldata(@TempDir Path directory) throws IOException {
        try (ServerFixture pg = new ServerFixture(directory, "pg-1").bootstrapped()) {
            PgPrograms programs = new PgPrograms(pg.config::files);

            ControlFile own = ControlFileLayout.read(pg.dataDir()).orElseThrow();

            assertSame(own, ControlFile.print(programs, pg.dataDir()));
        }
    }

    @Test
    void aFileThatFailsItsChecksumIsLeftToPgControldata(@TempDir Path directory)
            throws IOException {
        try (ServerFixture pg = new ServerFixture(directory, "pg-1").bootstrapped()) {
            Path copy = Files.createDirectories(directory.resolve("copy/global"));
            byte[] bytes = Files.readAllBytes(pg.dataDir().resolve("global/pg_control"));
            bytes[16] ^= 1;
            Files.write(copy.resolve("pg_control"), bytes);

            assertThat(ControlFileLayout.read(directory.resolve("copy"))).isEmpty();
        }
    }

    /** Each value that the agent has read itself must be the one that pg_controldata prints. */
    public static void assertSame(ControlFile own, ControlFile printed) {
        assertThat(withoutZeros(printed)).containsAllEntriesOf(withoutZeros(own));
    }

    /** PostgreSQL 19 pads its WAL positions. */
    private static Map<String, String> withoutZeros(ControlFile control) {
        Map<String, String> values = new TreeMap<>(control.values());
        values.replaceAll((_, value) -> value.replaceFirst("/0+(?=.)", "/"));
        return values;
    }
}
