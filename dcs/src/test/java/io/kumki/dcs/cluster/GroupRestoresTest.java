package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.json.RestoreJson;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Citus groups take a step of a restore together, or not at all. */
class GroupRestoresTest {
    private static final MemberName NAME = new MemberName("n1");
    private static final RestoreState READY = in(Phase.PREPARING).proposing(in(Phase.STOPPING));

    @Test
    void allWaitForTheSlowestGroup() {
        assertThat(phases(group(in(Phase.PREPARING)))).isEmpty();
    }

    @Test
    void allAdvanceTogether() {
        assertThat(phases(group(RestoreJson.read(RestoreJson.write(READY), 0).value())))
                .containsExactly(Phase.STOPPING, Phase.STOPPING);
    }

    @Test
    void oneCancellationEndsAll() {
        assertThat(phases(group(READY.cancelled().orElseThrow())))
                .containsExactly(Phase.FAILED, Phase.FAILED);
    }

    @Test
    void aGroupWithoutItsMemberEndsAll() {
        assertThat(phases(group(READY).withMembers(new TreeMap<>())))
                .containsExactly(Phase.FAILED, Phase.FAILED);
    }

    private static List<Phase> phases(ClusterView other) {
        return new GroupRestores(new TreeMap<>(Map.of(0, group(READY), 1, other)))
                .agreement(7).stream()
                        .flatMap(all -> all.values().stream())
                        .map(key -> key.request().orElseThrow().phase())
                        .toList();
    }

    private static RestoreState in(Phase phase) {
        return RestoreState.NONE.with(
                new RestoreState.Request(7, Optional.of(Instant.EPOCH), NAME, phase, Map.of(), ""));
    }

    private static ClusterView group(RestoreState key) {
        return ClusterView.EMPTY
                .withInitialize(Optional.of("7000000000"))
                .withMembers(new TreeMap<>(Map.of(NAME, Member.nameOnly(NAME))))
                .withRestore(key);
    }
}
