package io.kumki.agent.node;

import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeControl.FailsafeAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What operators and other members ask of the loop. On the loop's context only. */
public final class LoopRequests {

    private static final Logger LOG = LoggerFactory.getLogger(LoopRequests.class);

    private final Commitments own;
    private final Knowledge knowledge;
    private final NodePublisher publisher;
    private final Runnable wake;
    private final RestartWait restartWait;

    LoopRequests(Commitments own, Knowledge knowledge, NodePublisher publisher, Runnable wake) {
        this.own = own;
        this.knowledge = knowledge;
        this.publisher = publisher;
        this.wake = wake;
        this.restartWait = new RestartWait(own.commands());
    }

    /** An operator asks for a restart of the server; completes when it is over or refused. */
    public Future<NodeControl.RestartResult> restart(ScheduledRestart.Conditions conditions) {
        Future<NodeControl.RestartResult> result =
                restartWait.add(conditions, knowledge.now().nowNanos());
        wake.run();
        return result;
    }

    /** An operator requests a new base backup; completes when it has begun or is refused. */
    public Future<NodeControl.ReinitializeResult> reinitialize(
            OperatorCommand.Reinitialize command) {
        Future<NodeControl.ReinitializeResult> result = own.commands().reinitialize(command);
        wake.run();
        return result;
    }

    /** One restart may wait for its time; false if one does. */
    public boolean schedule(ScheduledRestart restart) {
        boolean taken = own.restarts().add(restart);
        publisher.scheduledRestartChanged();
        wake.run();
        return taken;
    }

    /** False if none was scheduled, or waited for transactions. */
    public boolean unschedule() {
        boolean was = own.restarts().remove() || restartWait.cancel("an operator cancelled it");
        publisher.scheduledRestartChanged();
        wake.run();
        return was;
    }

    /** Another member can't reach etcd and asks whether it may stay leader. */
    public Future<FailsafeAnswer> failsafe(FailsafeCall call) {
        FailsafeAnswer answer = own.promise().answer(call, knowledge.now());
        publisher.publish();
        return Future.succeededFuture(answer);
    }

    /** Passes a restart on to the rules once its time has come. */
    void beforeRules(Instant now) {
        scheduledRestartIfDue(now);
        restartWait.beforeRules(knowledge::now);
    }

    /**
     * The time until the next turn, if a restart or a step of a procedure may be waiting for a
     * transaction.
     */
    Optional<Duration> again(Situation s) {
        boolean stepWaits =
                s.cluster()
                                .procedures()
                                .active()
                                .filter(run ->
                                        !run.reported(s.me())
                                                && run.phase() == ProcedureRun.Phase.RUNNING)
                                .isPresent()
                        && s.server()
                                .answer()
                                .flatMap(answer -> answer.info().oldestTransaction())
                                .isPresent();
        return Optional.of(Moment.LOOK_AGAIN).filter(_ -> stepWaits || restartWait.waits());
    }

    private void scheduledRestartIfDue(Instant now) {
        if (knowledge.settings().pause()) {
            return;
        }
        Optional<String> started =
                knowledge.server().answer().map(answer -> answer.info().postmasterStartTime());
        own.restarts()
                .takeDue(started, now, knowledge.settings().timing().loopWait())
                .ifPresent(due ->
                        restartWait
                                .add(due.conditions(), knowledge.now().nowNanos())
                                .onSuccess(result ->
                                        LOG.atInfo()
                                                .addKeyValue("member", knowledge.now().me())
                                                .addKeyValue("outcome", result)
                                                .log("the scheduled restart has ended")));
    }
}
