package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalProgressTest {

    private static final String SEGMENT = "000000010000000000000007";

    @TempDir private Path wal;
    private final AtomicLong nowNanos = new AtomicLong();
    private final WalProgress progress = new WalProgress(nowNanos::get);

    @Test
    void aWriteBetweenTwoLooksCountsForAMoment() throws IOException {
        write(SEGMENT);
        assertThat(advancesAfter(0)).isFalse();
        assertThat(advancesAfter(3)).isFalse();
        write(SEGMENT);

        assertThat(advancesAfter(3)).isTrue();
        assertThat(advancesAfter(3)).isTrue();
        assertThat(advancesAfter(3)).isFalse();
    }

    @Test
    void aWriteBeforeThisSilenceOrToAnotherFileDoesNotCount() throws IOException {
        assertThat(advancesAfter(0)).isFalse();
        write(SEGMENT);
        assertThat(advancesAfter(60)).isFalse();
        write("kumki-probe.tmp");
        assertThat(advancesAfter(3)).isFalse();
    }

    private void write(String name) throws IOException {
        Files.setLastModifiedTime(
                Files.writeString(wal.resolve(name), ""),
                FileTime.fromMillis(1000 + Duration.ofNanos(nowNanos.get()).toMillis()));
    }

    private boolean advancesAfter(int seconds) {
        nowNanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
        return progress.advances(wal);
    }
}
