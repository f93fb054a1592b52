package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.ha.standby.RejoinStep;
import java.util.List;

/**
 * Finds out whether pg_rewind would succeed, without changing anything.
 *
 * <p>A complete dry run fetches as much as the rewind does, and only shows that the source can read
 * its files. If a query has shown that, the run ends as soon as it has made its plan.
 */
final class DryRun {

    /** With {@code --progress}, all majors print this before they change the first file. */
    static final String PLANNED = "need to copy";

    private final boolean stopsEarly;

    DryRun(Source source) {
        stopsEarly = source.readsAllItsFiles();
    }

    ProgramRun of(ProgramCall rewind) {
        ProgramCall dry =
                rewind.plus(List.of("--dry-run")).within(RejoinStep.Limits.REWIND_DRY_RUN);
        return stopsEarly
                ? Programs.runUntil(dry.plus(List.of("--progress")), PLANNED)
                : Programs.run(dry);
    }
}
