package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.model.Stall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteThrottleTest {

    @TempDir Path mount;

    private void write(String file, String text) throws IOException {
        Files.createDirectories(mount.resolve(file).getParent());
        Files.writeString(mount.resolve(file), text);
    }

    @Test
    void onlyALimitOnWrittenBytesHoldsAWriteBack() throws IOException {
        write("db/io.max", "8:0 rbps=1024 wbps=max riops=max wiops=10\n");
        write("other/io.max", "8:0 rbps=max wbps=1024 riops=max wiops=max\n");
        assertThat(WriteThrottle.longestHold("0::/db\n", mount)).isZero();
        assertThat(WriteThrottle.longestHold("", mount)).isZero();
    }

    @Test
    void theLowestLimitOfTheGroupsAboveCounts() throws IOException {
        write(
                "slice/io.max",
                "8:0 rbps=max wbps=8388608 riops=max wiops=max\n8:16 rbps=max wbps=1048576 riops=max wiops=max\n");
        write("slice/db/io.max", "8:0 rbps=max wbps=4194304 riops=max wiops=max\n");
        assertThat(WriteThrottle.longestHold("0::/slice/db\n", mount)).hasSeconds(16);
    }

    @Test
    void aContainerSeesItsOwnGroupAtTheTop() throws IOException {
        write("blkio/blkio.throttle.write_bps_device", "7:0 2097152\n");
        assertThat(WriteThrottle.longestHold("8:pids:/\n7:blkio:/docker/1f\n0::/\n", mount))
                .hasSeconds(8);
    }

    @Test
    void aLimitThatLetsNothingThroughStillEndsAsAHang() throws IOException {
        write("io.max", "8:0 rbps=max wbps=2 riops=max wiops=max\n");
        assertThat(WriteThrottle.longestHold("0::/\n", mount)).hasSeconds(60);
    }

    @Test
    void theAgeOfAWaitCountsFromTheEndOfTheHold() {
        AtomicLong clock = new AtomicLong();
        Trouble disk = new Trouble(clock::get);
        List<Optional<Long>> ages = new ArrayList<>();
        for (int check = 0; check < 4; check++) {
            disk.seen(Stall.Cause.DISK_HANGS, "it waits", Duration.ofSeconds(3));
            ages.add(disk.current().map(stall -> stall.age().toSeconds()));
            clock.addAndGet(Duration.ofSeconds(2).toNanos());
        }
        assertThat(ages)
                .containsExactly(
                        Optional.empty(), Optional.empty(), Optional.of(1L), Optional.of(3L));
    }
}
