package io.kumki.ha.procedure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.ha.Situations;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** In strict mode, commits may depend on the only remote standby, n3. */
class SitePlansTest {

    @Test
    void thatStandbyCannotBeTheReserveOfAnUpgrade() {
        Map<String, String> arguments = Map.of("to", "18", "reserve", "n3");

        assertThatThrownBy(() -> plan("remote_only", ProcedureKind.UPGRADE, arguments))
                .hasMessageContaining("commits would wait for n3");
        assertThat(plan("prefer_remote", ProcedureKind.UPGRADE, arguments))
                .contains("n3 is the reserve");
    }

    @Test
    void aRollingRestartSaysThatCommitsWillWait() {
        assertThat(plan("remote_only", ProcedureKind.ROLLING_RESTART, Map.of()))
                .contains("commits wait");
        assertThat(plan("prefer_remote", ProcedureKind.ROLLING_RESTART, Map.of()))
                .doesNotContain("commits wait");
    }

    private static String plan(String value, ProcedureKind kind, Map<String, String> arguments) {
        Map<String, Object> settings =
                Map.of(
                        "synchronous_mode",
                        true,
                        "synchronous_mode_strict",
                        true,
                        "synchronous_cross_site",
                        value);
        ClusterView view =
                Situations.leader()
                        .sites("aab")
                        .get()
                        .cluster()
                        .withConfig(Optional.of(new DynamicConfig(settings, 1)));
        return ProcedureRequests.check(view, kind, arguments, Instant.EPOCH)
                .of(kind)
                .orElseThrow()
                .detail();
    }
}
