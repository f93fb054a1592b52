package io.kumki.ha.procedure;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Situations;
import io.kumki.ha.Upkeep;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplayWaitTest {
    /** The standby has replayed up to 1000. */
    @ParameterizedTest
    @CsvSource({
        "ROLLING_RESTART, 1001, 14, false, false, false",
        "ROLLING_RESTART, 1001, 15, false, true, false",
        "ROLLING_RESTART, 1001, 15, true, false, true",
        "ROLLING_RESTART, 1000, 15, false, false, false",
        "UPGRADE, 1001, 15, false, false, false",
        "UPGRADE, 99000000, 15, false, true, false",
        "PASSWORD_ROTATION, 1001, 15, false, false, false"
    })
    void aReaderDelaysAProcedureOnlyForItsWait(
            ProcedureKind kind,
            String leaderLsn,
            int seconds,
            String giveUp,
            boolean ends,
            boolean fails) {
        ProcedureRun run =
                new ProcedureRun(
                        kind,
                        1,
                        ProcedureRun.Phase.RUNNING,
                        "LOOK 1",
                        new TreeMap<>(
                                Map.of("leader", "n1", "leader_lsn", leaderLsn, "give_up", giveUp)),
                        new TreeMap<>(),
                        "");
        Situation s =
                Situations.standbyWithReader()
                        .status(
                                new ClusterStatus(
                                        Optional.of(new Lsn(Long.parseLong(leaderLsn))),
                                        new TreeMap<>(),
                                        List.of()))
                        .get();
        s = s.withCluster(s.cluster().withProcedures(s.cluster().procedures().with(run)));
        s =
                s.withMemory(MemoryUpdate.refresh(s))
                        .withNowNanos(s.nowNanos() + Duration.ofSeconds(seconds).toNanos());

        assertThat(Upkeep.plan(s, Optional.empty()).actions().contains(new Action.UnblockReplay()))
                .isEqualTo(ends);
        assertThat(Runs.disturbance(s, run).isPresent()).isEqualTo(fails);
    }
}
