package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HoldsTest {

    @Test
    void aProceduresHoldOutlivesTheAgentAndOtherHolds(@TempDir Path directory) {
        Holds first = new Holds(directory.resolve("holds"), new Problems());
        first.put(Holds.ofProcedure("upgrade 1"), 100);
        first.put(Holds.FOR_PRIMARY, 200);
        first.remove(Holds.FOR_PRIMARY);

        Holds next = new Holds(directory.resolve("holds"), new Problems());
        assertThat(next.expire(99)).isFalse();
        assertThat(next.untilNanos(Holds.FOR_PRIMARY)).isEqualTo(100);
        assertThat(next.untilNanos(Holds.FOR_LOCAL_SERVER)).isEqualTo(100);
        assertThat(next.expire(100)).isTrue();
        assertThat(next.untilNanos(Holds.FOR_PRIMARY)).isZero();
    }
}
