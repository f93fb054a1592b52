package io.kumki.agent.restore;

import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.procedure.JobResult;
import io.kumki.agent.ha.restore.RestoreFacts.Disk;
import io.kumki.agent.ha.restore.RestoreFacts.Job;
import io.kumki.agent.postgres.programs.Cancellation;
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
