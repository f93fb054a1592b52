package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ActivePeersTest {

    @Test
    void aReadProvesOnlyTheConnectionBetweenItsServerAndTheLeader() {
        Map<Long, Set<Long>> links =
                ActivePeers.withProven(
                        Map.of(1L, Set.of(5L), 2L, Set.of(5L)), Map.of(2L, 1L, 3L, 1L));

        assertThat(links).isEqualTo(Map.of(1L, Set.of(2L, 3L, 5L), 2L, Set.of(1L, 5L)));
    }
}
