package io.kumki.agent.postgres.rejoin.archive;

import static io.kumki.agent.postgres.rejoin.archive.LeftoverSweep.Role.PRIMARY;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Timeline 1 ends within segment 6, and timeline 2 exactly where segment 9 begins. */
class LeftoverSweepTest {

    private static final String LAST_OF_FIRST = "000000010000000000000006";

    @TempDir private Path data;
    @TempDir private Path archive;

    @BeforeEach
    void isOnTimelineFour() throws IOException {
        Files.createDirectories(status());
        Files.writeString(
                data.resolve("pg_wal/00000004.history"),
                "1\t0/6018BA8\tno recovery target\n\n2\t0/9000000\tno recovery target\n");
    }

    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
                    STANDBY, 000000010000000000000006, '',     .done
                    STANDBY, 000000010000000000000006, .ready, .ready
                    STANDBY, 000000010000000000000005, '',     ''
                    PRIMARY, 000000010000000000000006, '',     .done
                    PRIMARY, 000000010000000000000006, .ready, .done
                    PRIMARY, 000000010000000100000000, .ready, .done
                    PRIMARY, 000000010000000000000005, .ready, .ready
                    PRIMARY, 000000020000000000000006, .ready, .ready
                    PRIMARY, 000000020000000000000008, .ready, .ready
                    PRIMARY, 000000020000000000000009, '',     .done
                    PRIMARY, 000000030000000000000009, .ready, .ready
                    PRIMARY, 000000040000000000000009, .ready, .ready
                    PRIMARY, 00000004000000000000000A, '',     ''
                    """)
    void withdrawsOnlyWhatNoRecoveryReads(
            LeftoverSweep.Role role, String name, String before, String after) throws IOException {
        segment(name, before);
        Files.writeString(archive.resolve(name), "of another member");

        assertThat(sweep(role, 4)).isEqualTo(before.equals(after));

        assertThat(markers()).isEqualTo(after.isEmpty() ? "" : name + after);
        assertThat(data.resolve("pg_wal").resolve(name)).exists();
        assertThat(sweep(role, 4)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {LAST_OF_FIRST, LAST_OF_FIRST + ".partial", "000000010000000000000007"})
    void aFileStaysDueUntilTheArchiveHasOneOfItsName(String name) throws IOException {
        segment(name, ".ready");
        assertThat(sweep(PRIMARY, 4)).isFalse();
        assertThat(markers()).isEqualTo(name + ".ready");

        Files.writeString(archive.resolve(name), "of another member");
        sweep(PRIMARY, 4);

        assertThat(markers()).isEqualTo(name + ".done");
    }

    @Test
    void aMissingHistoryProvesNothing() throws IOException {
        segment(LAST_OF_FIRST, ".ready");
        Files.writeString(archive.resolve(LAST_OF_FIRST), "of another member");

        sweep(PRIMARY, 5);

        assertThat(markers()).isEqualTo(LAST_OF_FIRST + ".ready");
    }

    private boolean sweep(LeftoverSweep.Role role, int timeline) throws IOException {
        return new LeftoverSweep(() -> data, Optional::empty)
                .sweep(role, timeline, () -> Optional.of("cp " + archive + "/%f %p"));
    }

    private void segment(String name, String marker) throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(data.resolve("pg_wal").resolve(name).toFile(), "rw")) {
            file.setLength(16 << 20);
        }
        if (!marker.isEmpty()) {
            Files.createFile(status().resolve(name + marker));
        }
    }

    private String markers() {
        return String.join(" ", status().toFile().list());
    }

    private Path status() {
        return data.resolve("pg_wal/archive_status");
    }
}
