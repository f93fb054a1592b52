package io.kumki.agent.restore;

import io.kumki.agent.ha.model.Procedure;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.restore.RestoreFacts;
import io.kumki.agent.ha.restore.RestoreFacts.Job;
import io.kumki.agent.ha.restore.RestoreFacts.Result;
import io.kumki.agent.ha.restore.RestoreFacts.Task;
import io.kumki.agent.ha.restore.RestoreRules;
import io.kumki.agent.ha.restore.RestoreSteps;
import io.kumki.agent.node.ProcedureDriver;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.data.ClusterLinks;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's part in a restore. It gathers the facts, runs the tasks and writes the key, as {@link
 * RestoreSteps} decides. Methods run on the loop's context unless marked otherwise.
 */
public final class Restorer implements ProcedureDriver {

    private static final Logger LOG = LoggerFactory.getLogger(Restorer.class);

    private final RestoreJobs jobs;
    private final Key store;
    private final Runnable wake;
    private final Map<Job, Result> results = new EnumMap<>(Job.class);
    private @Nullable Run run;
    private boolean writing;

    /** Writes the key by compare-and-set. */
    @FunctionalInterface
    public interface Key {
        Future<WriteOutcome> write(RestoreState seen, RestoreState next);
    }

    private static final class Run {
        final Task task;
        final Cancellation cancellation = new Cancellation();
        volatile String progress = "";
        volatile @Nullable Report report;

        Run(Task task) {
            this.task = task;
        }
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
        this.wake = wake;
    }

    /**
     * Of the data directory, or of the kept data if an exchange of the two was interrupted. Blocks.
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
        return new RestoreFacts(
                jobs.disk(),
                Optional.ofNullable(run).map(running -> running.task),
                results,
                run == null ? "" : run.progress);
    }

    @Override
    public void afterTurn(Situation s) {
        if (run != null && run.report != null) {
            // this turn's observation may be older than the task's effects
            results.put(run.task.job(), new Result(run.task.number(), run.report, s.nowNanos()));
            run = null;
            wake.run();
            return;
        }
        RestoreFacts facts = facts();
        Optional<RestoreState> next = RestoreSteps.write(s, facts);
        if (next.isPresent() && !writing) {
            write(s.cluster().restore(), next.get());
        }
        if (run == null) {
            RestoreSteps.task(s, facts).ifPresent(task -> start(task, s));
        } else if (RestoreSteps.cancels(s, facts, run.task)) {
            run.cancellation.cancel();
        }
    }

    /** The change wakes the loop. After a failure, the next turn decides again. */
    private void write(RestoreState seen, RestoreState next) {
        writing = true;
        store.write(seen, next)
                .onComplete(outcome -> {
                    writing = false;
                    if (outcome.failed() || outcome.result() instanceof WriteOutcome.Unknown) {
                        LOG.atWarn()
                                .addKeyValue(
                                        "error",
                                        outcome.failed() ? outcome.cause() : outcome.result())
                                .log(
                                        "can't write the progress of the restore to etcd; trying again");
                    }
                });
    }

    private void start(Task task, Situation s) {
        Run started = new Run(task);
        run = started;
        jobs.start(
                task.job(),
                s,
                started.cancellation,
                progress -> {
                    started.progress = progress;
                    wake.run();
                },
                report -> {
                    started.report = report;
                    wake.run();
                });
    }
}
