package io.kumki.agent.features.backup.restore;

import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.agent.features.procedure.ProgressWriter;
import io.kumki.agent.node.ProcedureDriver;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.restore.RestoreFacts;
import io.kumki.ha.restore.RestoreFacts.Job;
import io.kumki.ha.restore.RestoreRules;
import io.kumki.ha.restore.RestoreSteps;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A member's part in a restore. It gathers the facts, runs the tasks and writes the key, as {@link
 * RestoreSteps} decides. Methods run on the loop's context unless marked otherwise.
 */
public final class Restorer implements ProcedureDriver {

    private final RestoreJobs jobs;
    private final Key store;
    private final JobRunner<Job> runner;

    /** The change of the key wakes the loop. */
    private final ProgressWriter writer = new ProgressWriter(() -> {});

    private volatile String progress = "";

    /** Writes the key by compare-and-set. */
    @FunctionalInterface
    public interface Key {
        Future<WriteOutcome> write(RestoreState seen, RestoreState next);
    }

    /**
     * @param store writes the key by compare-and-set
     * @param wake schedules a turn of the loop; called on any thread
     */
    public Restorer(
            RestoreJobs jobs, Function<RestoreState, Future<WriteOutcome>> store, Runnable wake) {
        this(jobs, (_, next) -> store.apply(next), wake);
    }

    public Restorer(RestoreJobs jobs, Key store, Runnable wake) {
        this.jobs = jobs;
        this.store = store;
        Consumer<String> shows =
                activity -> {
                    progress = activity;
                    wake.run();
                };
        this.runner =
                new JobRunner<>(
                        (job, s, cancellation, ended) ->
                                jobs.start(job, s, cancellation, shows, ended),
                        wake);
    }

    /**
     * The system identifier of the data directory, or of the kept data if an exchange of the two
     * was interrupted. Blocks.
     */
    public static Optional<String> systemIdentifier(Path dataDir) throws IOException {
        Optional<String> found = WorkPlace.systemIdentifier(dataDir);
        for (Path data : ClusterLinks.entries(DataShelf.of(dataDir).shelf())) {
            if (found.isEmpty() && ControlFile.exists(data)) {
                found = WorkPlace.systemIdentifier(data);
            }
        }
        return found;
    }

    @Override
    public Procedure now() {
        return new RestoreRules(facts());
    }

    private RestoreFacts facts() {
        return new RestoreFacts(jobs.disk(), runner.facts(), progress);
    }

    @Override
    public void afterTurn(Situation s) {
        if (!runner.observe(s)) {
            progress = "";
            return;
        }
        RestoreFacts facts = facts();
        RestoreSteps.write(s, facts)
                .ifPresent(next -> writer.write(() -> store.write(s.cluster().restore(), next)));
        if (facts.jobs().running().isEmpty()) {
            RestoreSteps.task(s, facts).ifPresent(task -> runner.start(task, s));
        } else if (RestoreSteps.cancels(s, facts, facts.jobs().running().get())) {
            runner.cancel();
        }
    }
}
