package io.kumki.agent.features.procedure;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobFacts.Task;
import io.kumki.ha.procedure.JobResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs one job of a procedure at a time, and remembers the results. On the loop's context. */
public final class JobRunner<J> {
    private final Port<J> port;
    private final Runnable wake;
    private final Map<J, JobFacts.Ended> ended = new HashMap<>();
    private @Nullable Run<J> run;
    private Optional<String> step = Optional.empty();
    private long stepSinceNanos;
    private List<?> progress = List.of();
    private long progressNanos;

    /** Does the work. The simulation replaces it. */
    @FunctionalInterface
    public interface Port<J> {
        /** Doesn't block. Calls {@code ended} once, on any thread. */
        void start(J job, Situation s, Cancellation cancellation, Consumer<JobResult> ended);
    }

    private static final class Run<J> {
        final Task<J> task;
        final Cancellation cancellation = new Cancellation();
        volatile @Nullable JobResult result;

        Run(Task<J> task) {
            this.task = task;
        }
    }

    /**
     * @param wake schedules a turn of the loop; called on any thread
     */
    public JobRunner(Port<J> port, Runnable wake) {
        this.port = port;
        this.wake = wake;
    }

    public JobFacts<J> facts() {
        return new JobFacts<>(
                Optional.ofNullable(run).map(now -> now.task),
                ended,
                stepSinceNanos,
                progressNanos);
    }

    /**
     * Must be called first after each turn.
     *
     * @return false if a task has just ended. This turn's observation may be older than its
     *     effects, so the driver waits for the next turn
     */
    public boolean observe(Situation s) {
        Optional<String> now =
                s.cluster()
                        .procedures()
                        .run()
                        .map(last -> last.number() + " " + last.phase() + " " + last.step());
        if (!now.equals(step)) {
            step = now;
            stepSinceNanos = s.nowNanos();
        }
        List<?> reached =
                List.of(
                        step,
                        s.cluster().procedures().run().map(ProcedureRun::awaited),
                        run == null ? 0L : run.cancellation.progress());
        if (!reached.equals(progress)) {
            progress = reached;
            progressNanos = s.nowNanos();
        }
        if (run == null || run.result == null) {
            return true;
        }
        ended.put(run.task.job(), new JobFacts.Ended(run.task.number(), run.result, s.nowNanos()));
        run = null;
        wake.run();
        return false;
    }

    /** Does nothing while another task runs. */
    public void start(Task<J> task, Situation s) {
        if (run != null) {
            return;
        }
        Run<J> started = new Run<>(task);
        run = started;
        port.start(
                task.job(),
                s,
                started.cancellation,
                result -> {
                    started.result = result;
                    wake.run();
                });
    }

    public void cancel() {
        if (run != null) {
            run.cancellation.cancel();
        }
    }
}
