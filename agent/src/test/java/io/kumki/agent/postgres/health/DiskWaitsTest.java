package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.health.DiskWaits.Finding;
import io.kumki.agent.postgres.health.DiskWaits.Waiter;
import io.kumki.dcs.cluster.Lsn;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskWaitsTest {

    private static final Lsn FLUSHED = new Lsn(1000);
    private static final List<Waiter> ONE = List.of(new Waiter(1, "walwrite"));

    private Optional<String> process = Optional.of("asleep");
    private String device = "7";
    private final DiskWaits waits = new DiskWaits(_ -> process, _ -> device);

    @BeforeEach
    void aWaitBegins() {
        assertThat(waits.look(FLUSHED, ONE)).isEqualTo(Finding.WAITS);
    }

    @Test
    void aWaitWithoutAnyProgressIsAHang() {
        assertThat(waits.look(FLUSHED, ONE)).isEqualTo(Finding.STANDS_STILL);
    }

    @Test
    void aFlushIsProgress() {
        assertThat(waits.look(new Lsn(1001), ONE)).isEqualTo(Finding.WAITS);
    }

    @Test
    void aProcessThatWokeUpIsProgress() {
        process = Optional.of("asleep again");
        assertThat(waits.look(FLUSHED, ONE)).isEqualTo(Finding.WAITS);
    }

    @Test
    void aRequestThatTheDeviceCompletedIsProgress() {
        device = "8";
        assertThat(waits.look(FLUSHED, ONE)).isEqualTo(Finding.WAITS);
    }

    @Test
    void readsOfTheDeviceHelpOnlyAReader() {
        String before = "  10 0 80 3  7 0 56 2";
        String after = "  11 0 88 4  7 0 56 2";
        Waiter reader = new Waiter(2, "datafileread");
        assertThat(DiskWaits.completed(ONE.getFirst(), after))
                .isEqualTo(DiskWaits.completed(ONE.getFirst(), before));
        assertThat(DiskWaits.completed(reader, after))
                .isNotEqualTo(DiskWaits.completed(reader, before));
    }

    @Test
    void aProcessThatReadsFromTheCacheDoesNotWait() {
        process = Optional.empty();
        assertThat(waits.look(FLUSHED, ONE)).isEqualTo(Finding.NO_WAIT);
    }

    @Test
    void overlappingShortWaitsAreNoHang() {
        Waiter second = new Waiter(2, "datafileread");
        waits.look(FLUSHED, List.of(ONE.getFirst(), second));

        assertThat(waits.look(FLUSHED, List.of(second))).isEqualTo(Finding.WAITS);
    }
}
