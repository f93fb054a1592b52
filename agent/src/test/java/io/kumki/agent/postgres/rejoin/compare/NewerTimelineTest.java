package io.kumki.agent.postgres.rejoin.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.rejoin.compare.NewerTimeline.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class NewerTimelineTest {

    private static final Duration ENOUGH = Duration.ofSeconds(30);

    @Test
    void theNextHistoryFileIsFoundInTheArchive(@TempDir Path dataDir) throws IOException {
        Files.createDirectories(dataDir.resolve("pg_wal"));
        Files.writeString(dataDir.resolve("00000003.history"), "2\t0/3000000\ttest\n");

        assertThat(NewerTimeline.find(dataDir, "cp %f %p", 2, ENOUGH)).isEqualTo(Finding.FOUND);
        assertThat(NewerTimeline.find(dataDir, "cp %f %p", 3, ENOUGH)).isEqualTo(Finding.NONE);
        assertThat(dataDir.resolve("pg_wal")).isEmptyDirectory();
    }

    @Test
    void aSlowArchiveDoesNotCountAsEmpty(@TempDir Path dataDir) throws IOException {
        assertThat(NewerTimeline.find(dataDir, "exec sleep 600", 2, Duration.ofMillis(200)))
                .isEqualTo(Finding.NO_ANSWER);
    }
}
