package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiverWatchTest {

    private static final String FIRST = "000000010000000000000003";

    private final ArchiverWatch watch = new ArchiverWatch();
    @TempDir private Path wal;

    @BeforeEach
    void twoSegmentsWait() throws IOException {
        Path status = Files.createDirectory(wal.resolve("archive_status"));
        for (String name :
                List.of(
                        "000000010000000000000002.done",
                        FIRST + ".ready",
                        "000000010000000000000004.ready")) {
            Files.createFile(status.resolve(name));
        }
        assertThat(at(0)).isEmpty();
    }

    @Test
    void aSegmentThatWaitsForNinetySecondsIsStuck() {
        assertThat(at(80)).isEmpty();
        assertThat(at(90)).contains(FIRST);
    }

    @Test
    void aBacklogThatMovesIsNotStuck() throws IOException {
        Files.delete(wal.resolve("archive_status/" + FIRST + ".ready"));
        assertThat(at(90)).isEmpty();
    }

    @Test
    void timeAsAStandbyDoesNotCount() {
        watch.reset();
        assertThat(at(90)).isEmpty();
    }

    private Optional<String> at(int seconds) {
        watch.look(wal, Duration.ofSeconds(seconds).toNanos());
        return watch.stuckOn();
    }
}
