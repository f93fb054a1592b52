package io.kumki.agent.features.citus;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.CitusSettings;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class GroupCheckTest {

    private static final String DATA = "7000000000000000001";
    private static final ClusterView STOPPED =
            new ClusterView(
                    Optional.of(DATA),
                    new Leadership.Vacant(),
                    new TreeMap<>(),
                    Optional.empty(),
                    FailoverRequest.NONE,
                    SyncState.NONE,
                    ClusterStatus.NONE,
                    TimelineHistory.UNKNOWN,
                    Optional.empty(),
                    RestoreState.NONE,
                    ProcedureState.NONE,
                    1);
    private static final FixedGroups GROUP_ONE =
            new FixedGroups(new TreeMap<>(Map.of(1, STOPPED)), ClusterView.EMPTY);

    private static String refusal(FixedGroups store, Optional<Integer> group, String data) {
        return GroupCheck.refusal(
                        store, group.map(number -> new CitusSettings(number, "shop")), data)
                .result()
                .orElse("");
    }

    @Test
    void dataStaysInItsGroup() {
        assertThat(refusal(GROUP_ONE, Optional.of(2), DATA)).contains("Set citus.group: 1");
        assertThat(refusal(GROUP_ONE, Optional.empty(), DATA))
                .contains("is missing", "Set citus.group: 1");
        assertThat(refusal(GROUP_ONE, Optional.of(1), DATA)).isEmpty();
    }

    @Test
    void otherDataMayFoundAGroup() {
        assertThat(refusal(GROUP_ONE, Optional.of(2), "7000000000000000002")).isEmpty();
    }

    @Test
    void aClusterBecomesAGroupOnlyAfterItHasStopped() {
        ClusterView running =
                STOPPED.withLeadership(new Leadership.Held(new MemberName("n1"), 1, 1, 1));

        assertThat(refusal(new FixedGroups(new TreeMap<>(), running), Optional.of(0), DATA))
                .contains("Stop all of them");
        assertThat(refusal(new FixedGroups(new TreeMap<>(), STOPPED), Optional.of(0), DATA))
                .isEmpty();
    }
}
