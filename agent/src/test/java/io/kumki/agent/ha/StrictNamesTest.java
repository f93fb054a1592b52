package io.kumki.agent.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(strings = {"n3", "ANY 1 (" + SyncDemand.PLACEHOLDER + ",n3,n4)"})
    void aListedStandbyConfirmsAsLongAsItIsConnected(String inForce) {
        var info =
                new LocalServer.ServerInfo(
                        "",
                        Situations.INFO.version(),
                        Situations.INFO.senders(),
                        new LocalServer.SyncSetting(inForce, true));
        var primary = new LocalServer.Answer.Primary(info, 2, Situations.POSITION, List.of());

        assertThat(setting(Situations.leader().without("n3").answers(primary))).endsWith(",n2,n3)");
    }

    @Test
    void theListPromisesNothingAboutOneStandby() {
        assertThat(SyncDemand.parse(setting(Situations.leader()))).isEqualTo(ANY);
    }
}
