package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import java.util.Objects;
import java.util.Optional;

/** The wait for long transactions at the end of the preparation, before any client is held. */
final class UpgradeMoment {

    private UpgradeMoment() {}

    /**
     * Empty while this member waits. The leader reports last, so the hold follows its look at once.
     */
    static Optional<JobResult> report(
            Situation s, UpgradeFacts facts, ProcedureRun run, JobResult prepared) {
        if (UpgradeValues.converts(s, run) && run.awaited().size() > 1) {
            return Optional.empty();
        }
        long since = Objects.requireNonNull(facts.jobs().ended().get(UpgradeJob.PREPARE)).nanos();
        return switch (Moment.of(s, run.waitLimit(), since)) {
            case Moment.Now() -> Optional.of(prepared);
            case Moment.Later _ -> Optional.empty();
            case Moment.Never(String why) -> Optional.of(JobResult.failed(why));
        };
    }
}
