package io.kumki.agent.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which standbys can confirm a commit in strict mode while none is synchronous. */
class StrictNamesTest {
    private static final SyncDemand ANY = SyncDemand.anyStandby(SyncDemand.Kind.ANY);

    private static String setting(Situations given) {
        return SyncStandbys.setting(given.get(), ANY);
    }

    @Test
    void aConnectionThatIsNotAMemberCannotConfirm() {
        assertThat(setting(Situations.leader().without("n3")))
                .isEqualTo("ANY 1 (" + SyncDemand.PLACEHOLDER + ",n2)");
    }

    @Test
    void commitsWaitWithoutAnyOtherMember() {
        assertThat(setting(Situations.leader().without("n2").without("n3")))
                .isEqualTo("ANY 1 (" + SyncDemand.PLACEHOLDER + ")");
    }

    @Test
    void aStandbyWithoutItsAgentStillConfirms() {
        ClusterStatus retains = new ClusterStatus(Optional.empty(), new TreeMap<>(), List.of("n3"));

        assertThat(setting(Situations.leader().without("n3").status(retains))).endsWith(",n2,n3)");
    }

    @Test
    void theListPromisesNothingAboutOneStandby() {
        assertThat(SyncDemand.parse(setting(Situations.leader()))).isEqualTo(ANY);
    }
}
