package io.kumki.agent.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.RemoteFit;
import io.kumki.restapi.NodeControl.RemoteCheck;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Whether a cluster may be told to follow a remote. */
class RemoteCheckupTest {

    private static final RemoteFit LOSES = new RemoteFit.Loses(new Lsn(0x500_0000), 1234);
    private static final RemoteFit AWAY = new RemoteFit.Impossible("remote doesn't answer");

    @Test
    void whatWouldBeLostIsToldUnlessSomebodyAgreedForThisRemote() {
        assertThat(RemoteCheckup.check(LOSES, remote("other:5432"), true, true))
                .isInstanceOfSatisfying(
                        RemoteCheck.AsksFirst.class,
                        asks ->
                                assertThat(asks.why())
                                        .contains("1234 bytes", "0/5000000", "overwrite_from")
                                        .contains("\"remote:5432\""));
        assertThat(RemoteCheckup.check(LOSES, remote("remote:5432"), true, true))
                .isInstanceOf(RemoteCheck.Fine.class);
    }

    @Test
    void aPrimaryIsNotStoppedForWhatCanNotBeDone() {
        StandbyCluster agreed = remote("remote:5432");
        assertThat(RemoteCheckup.check(AWAY, agreed, true, true))
                .isInstanceOf(RemoteCheck.Impossible.class);
        assertThat(RemoteCheckup.check(LOSES, agreed, true, false))
                .as("without pg_rewind")
                .isInstanceOf(RemoteCheck.Impossible.class);
        assertThat(RemoteCheckup.check(AWAY, agreed, false, true))
                .as("no primary")
                .isInstanceOf(RemoteCheck.Fine.class);
    }

    private static StandbyCluster remote(String overwriteFrom) {
        return ClusterSettings.of(
                        Map.of(
                                "standby_cluster",
                                Map.of("host", "remote", "overwrite_from", overwriteFrom)))
                .standbyCluster()
                .orElseThrow();
    }
}
