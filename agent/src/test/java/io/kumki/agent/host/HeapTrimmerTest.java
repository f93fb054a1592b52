package io.kumki.agent.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {

    private long heapMegabytes = 12;
    private long liveMegabytes = 12;
    private long seconds;
    private final List<Long> collectedAt = new ArrayList<>();
    private final HeapTrimmer trimmer =
            new HeapTrimmer(() -> heapMegabytes << 20, this::collect, 0);

    private void collect() {
        collectedAt.add(seconds);
        heapMegabytes = liveMegabytes;
    }

    private void runUntil(long end) {
        while (seconds < end) {
            seconds += 10;
            trimmer.trimIfGrown(seconds * 1_000_000_000);
        }
    }

    @Test
    void theHeapIsCollectedAMinuteAfterABurst() {
        heapMegabytes = 27;
        runUntil(300);
        heapMegabytes = 100;
        runUntil(900);
        assertThat(collectedAt).containsExactly(360L);
    }

    @Test
    void aHeapThatHasToStayLargeIsCollectedOnlyOnce() {
        heapMegabytes = 100;
        liveMegabytes = 90;
        runUntil(900);
        assertThat(collectedAt).containsExactly(60L);
    }
}
