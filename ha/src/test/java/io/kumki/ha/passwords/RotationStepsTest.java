package io.kumki.ha.passwords;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.ha.Situations;
import io.kumki.ha.passwords.RotationSteps.Job;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.Runs;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RotationStepsTest {
    private static final ProcedureRun SET =
            Runs.withLeader(Situations.leader().get(), reportedByAll(Phase.COMMITTED, Job.SET));

    @Test
    void aNewLeaderSetsThePasswordsAgainBeforeTheRunEnds() {
        RotationSteps steps = steps(Situations.leader().named("n2"), SET, Duration.ZERO);
        assertThat(steps.job()).contains(Job.SET);
        assertThat(steps.next()).isEmpty();
    }

    @Test
    void aRunWithoutAPrimaryEnds() {
        assertThat(
                        steps(Situations.standby().vacant(), SET, Duration.ofMinutes(4))
                                .next()
                                .orElseThrow()
                                .detail())
                .contains("Keep both on all members");
    }

    @Test
    void aPasswordThatChangedAfterTheCheckPreventsTheRotation() {
        ProcedureRun compared = reportedByAll(Phase.RUNNING, Job.COMPARE);
        assertThat(
                        steps(Situations.leader(), compared, Duration.ZERO)
                                .next()
                                .map(ProcedureRun::phase))
                .contains(Phase.COMMITTED);
        assertThat(
                        steps(
                                        Situations.leader(),
                                        compared.withReport(new MemberName("n3"), false, "differs"),
                                        Duration.ZERO)
                                .next()
                                .map(ProcedureRun::phase))
                .contains(Phase.FAILED);
    }

    private static ProcedureRun reportedByAll(Phase phase, Job step) {
        ProcedureRun run =
                new ProcedureRun(
                        ProcedureKind.PASSWORD_ROTATION,
                        1,
                        phase,
                        step.name(),
                        new TreeMap<>(),
                        new TreeMap<>(),
                        "");
        for (String name : List.of("n1", "n2", "n3")) {
            run = run.withReport(new MemberName(name), true, "");
        }
        return run;
    }

    private static RotationSteps steps(Situations member, ProcedureRun run, Duration took) {
        return new RotationSteps(
                member.get(),
                run,
                new JobFacts<>(
                        Optional.empty(),
                        Map.of(),
                        Situations.NOW - took.toNanos(),
                        Situations.NOW),
                true);
    }
}
