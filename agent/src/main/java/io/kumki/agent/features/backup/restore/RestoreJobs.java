package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.util.Optional;
import java.util.function.Consumer;

/** The port to what a restore does on this member's disk. No method blocks. */
public interface RestoreJobs {

    /** As of the last observation of the server or the end of a job; empty if it can't be read. */
    Optional<Disk> disk();

    /** Runs a job beside the loop. Both listeners may be called on any thread. */
    void start(
            Job job,
            Situation s,
            Cancellation cancellation,
            Consumer<String> progress,
            Consumer<JobResult> ended);
}
