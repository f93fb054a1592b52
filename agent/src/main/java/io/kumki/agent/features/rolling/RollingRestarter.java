package io.kumki.agent.features.rolling;

import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.agent.features.procedure.Polling;
import io.kumki.agent.features.procedure.ProgressWriter;
import io.kumki.agent.node.Companion;
import io.kumki.agent.node.HaLoop;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.ProcedureStore;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.Runs;
import io.kumki.ha.rolling.RollingStep;
import io.kumki.ha.rolling.RollingSteps;
import io.kumki.restapi.NodeControl.RestartResult;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests the restarts and the switchover, and writes the key, as {@link RollingSteps} decides. On
 * the loop's context.
 */
public final class RollingRestarter implements Companion {
    private static final Logger LOG = LoggerFactory.getLogger(RollingRestarter.class);
    private final HaLoop loop;
    private final ClusterStore store;
    private final JobRunner<String> jobs;
    private final ProcedureStore procedures;
    private final ProgressWriter writer;
    private final Polling polling;
    private boolean requesting;

    /**
     * @param refresh applies the configuration, and completes once the pending restarts are known.
     *     Its result says why, if the server didn't start with it
     */
    public RollingRestarter(
            HaLoop loop,
            LoopClock clock,
            ClusterStore store,
            ProcedureStore procedures,
            Supplier<Future<Optional<String>>> refresh) {
        Runnable wake = () -> clock.execute(loop::wake);
        this.loop = loop;
        this.store = store;
        this.procedures = procedures;
        this.writer = new ProgressWriter(wake);
        this.polling = new Polling(clock, wake);
        this.jobs =
                new JobRunner<>(
                        (_, s, _, ended) ->
                                // a request starts a turn, so this one must end first
                                clock.execute(() -> {
                                    Future<JobResult> job =
                                            RollingStep.RESTART.isStepOf(
                                                            s.cluster()
                                                                    .procedures()
                                                                    .run()
                                                                    .orElseThrow())
                                                    ? restart(s)
                                                    : refresh.get().map(RollingRestarter::verdict);
                                    job.otherwise(failure -> JobResult.failed(failure.toString()))
                                            .onSuccess(ended::accept);
                                }),
                        wake);
    }

    @Override
    public void afterTurn(Situation s) {
        if (jobs.observe(s)) {
            Runs.open(s, ProcedureKind.ROLLING_RESTART).ifPresent(run -> takePart(s, run));
        }
    }

    private void takePart(Situation s, ProcedureRun run) {
        RollingSteps steps = new RollingSteps(s, run, jobs.facts());
        steps.next()
                .ifPresent(next ->
                        writer.write(() ->
                                procedures.putProcedure(
                                        s.cluster().procedures().with(next), Optional.empty())));
        if (steps.startsJob()) {
            jobs.start(new JobFacts.Task<>(run.step(), run.number()), s);
        }
        steps.switchover().filter(_ -> !requesting).ifPresent(this::request);
        polling.afterTurn(s, run, jobs.facts());
    }

    /**
     * After a refusal, the next look finds that the member is still due. The step has already
     * waited for transactions.
     */
    private Future<JobResult> restart(Situation s) {
        return loop.requests()
                .restart(
                        new ScheduledRestart.Conditions(
                                Optional.of(Published.role(s).text()),
                                Optional.empty(),
                                OptionalInt.empty(),
                                false,
                                WaitLimit.NONE))
                .map(result ->
                        result instanceof RestartResult.Failed(String reason)
                                ? JobResult.failed("the restart failed: " + reason)
                                : JobResult.done(""));
    }

    private static JobResult verdict(Optional<String> failedStart) {
        return failedStart.map(JobResult::failed).orElse(JobResult.done(""));
    }

    private void request(FailoverRequest request) {
        requesting = true;
        store.putFailover(request, OptionalLong.of(request.modRevision()))
                .onComplete(outcome -> {
                    requesting = false;
                    if (outcome.failed()) {
                        LOG.atWarn()
                                .addKeyValue("error", outcome.cause())
                                .log(
                                        "can't request the switchover of the rolling restart; trying again");
                    }
                });
    }
}
