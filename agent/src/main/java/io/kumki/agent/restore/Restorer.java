package io.kumki.agent.restore;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.ClusterLinks;
import io.kumki.agent.postgres.rejoin.WorkPlace;
import io.kumki.agent.restore.RestoreFacts.Disk;
import io.kumki.agent.restore.RestoreFacts.Job;
import io.kumki.agent.restore.RestoreFacts.Result;
import io.kumki.agent.restore.RestoreFacts.Task;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Report;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A member's part in a restore. It gathers the facts, runs the tasks and writes the key, as {@link
 * RestoreSteps} decides. Methods run on the loop's context unless marked otherwise.
 */
public final class Restorer {

    private static final Logger LOG = LoggerFactory.getLogger(Restorer.class);

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final OperatorStore store;
    private final Runnable wake;
    private final Map<Job, Result> results = new EnumMap<>(Job.class);
    private volatile Optional<Disk> disk = Optional.empty();
    private @Nullable Run run;
    private boolean writing;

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
     * @param wake schedules a turn of the loop; called on any thread
     */
    public Restorer(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            OperatorStore store,
            Runnable wake) {
        this.node = node;
        this.postgres = postgres;
        this.store = store;
        this.wake = wake;
    }

    /**
     * Must end each observation of the server, because a volume may be mounted at any time. Blocks;
     * any thread.
     */
    public synchronized void look(Path dataDir) {
        try {
            disk = Optional.of(DataShelf.of(dataDir).look());
        } catch (IOException | UncheckedIOException e) {
            // the observation of the server reports an unreadable directory
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't read the generation of the data directory");
            disk = Optional.empty();
        }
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

    public Decision decide(Situation s) {
        return RestoreRules.decide(s, facts());
    }

    private RestoreFacts facts() {
        return new RestoreFacts(
                disk,
                Optional.ofNullable(run).map(running -> running.task),
                results,
                run == null ? "" : run.progress);
    }

    /** Doesn't block. */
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
            write(next.get());
        }
        if (run == null) {
            RestoreSteps.task(s, facts).ifPresent(task -> start(task, s));
        } else if (RestoreSteps.cancels(s, facts, run.task)) {
            run.cancellation.cancel();
        }
    }

    /** The change wakes the loop. After a failure, the next turn decides again. */
    private void write(RestoreState next) {
        writing = true;
        store.putRestore(next)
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
        RestoreWork work =
                new RestoreWork(
                        s,
                        node.get(),
                        postgres.get(),
                        started.cancellation,
                        progress -> {
                            started.progress = progress;
                            wake.run();
                        });
        Thread.ofVirtual()
                .name("restore")
                .start(() -> {
                    Report report = perform(task.job(), work);
                    look(work.postgres().files().dataDir());
                    started.report = report;
                    wake.run();
                });
    }

    private static Report perform(Job job, RestoreWork work) {
        String step = job.name().toLowerCase(Locale.ROOT);
        LOG.atInfo().addKeyValue("operation", step).log("a step of the restore begins");
        try {
            String result = work.perform(job);
            LOG.atInfo()
                    .addKeyValue("operation", step)
                    .addKeyValue("outcome", result.replace("\n", "; "))
                    .log("a step of the restore is complete");
            return new Report(true, result);
        } catch (IOException | SQLException | InterruptedException | RuntimeException e) {
            // the messages of more specific exceptions are often only a path
            String error =
                    e.getClass() == IOException.class
                            ? String.valueOf(e.getMessage())
                            : e.toString();
            LOG.atLevel(
                            job == Job.CHECK || work.cancellation().cancelled()
                                    ? Level.WARN
                                    : Level.ERROR)
                    .addKeyValue("operation", step)
                    .addKeyValue("error", error.replace("\n", "; "))
                    .log("a step of the restore failed");
            return new Report(false, error);
        }
    }
}
