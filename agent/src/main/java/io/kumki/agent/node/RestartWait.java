package io.kumki.agent.node;

import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.ha.lifecycle.OperatorRules;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.NodeControl.RestartResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a restart from the rules while long transactions are open. On the loop's context only. */
final class RestartWait {

    private static final Logger LOG = LoggerFactory.getLogger(RestartWait.class);

    private record Request(
            ScheduledRestart.Conditions conditions,
            long sinceNanos,
            Promise<RestartResult> result) {}

    private final CommandDesk commands;
    private @Nullable Request waiting;
    private boolean delayed;
    private boolean followed;

    RestartWait(CommandDesk commands) {
        this.commands = commands;
    }

    /**
     * A request with another limit replaces one that still waits, so that an operator can shorten
     * the wait.
     */
    Future<RestartResult> add(ScheduledRestart.Conditions conditions, long nowNanos) {
        if (waiting != null && waiting.conditions().waitLimit().equals(conditions.waitLimit())) {
            return Future.succeededFuture(new RestartResult.Busy("restart"));
        }
        cancel("a later request replaced this one");
        Request request = new Request(conditions, nowNanos, Promise.promise());
        waiting = request;
        delayed = false;
        followed = false;
        return request.result().future();
    }

    /** Whether a request was waiting. */
    boolean cancel(String why) {
        Request request = waiting;
        waiting = null;
        return request != null && request.result().tryComplete(new RestartResult.Failed(why));
    }

    /** Call it after the look at the server. */
    void beforeRules(Supplier<Situation> now) {
        Request request = waiting;
        if (request == null) {
            return;
        }
        Situation s = now.get();
        if (followed && s.iHoldKey()) {
            cancel(
                    s.me()
                            + " became the leader while the restart waited. Repeat the command to restart it anyway");
            return;
        }
        followed |= s.otherLeads();
        switch (moment(s, request)) {
            case Moment.Now() -> {
                waiting = null;
                commands.restart(new OperatorCommand.RestartNow(request.conditions()))
                        .onComplete(request.result());
            }
            case Moment.Later(String why) -> {
                if (!delayed) {
                    LOG.atInfo()
                            .addKeyValue("reason", why)
                            .log("the restart waits for open transactions");
                }
                delayed = true;
            }
            case Moment.Never(String why) -> cancel(why);
        }
    }

    /** A missing answer doesn't show that the transactions have ended. */
    private Moment moment(Situation s, Request request) {
        return delayed && s.server().running() && s.server().answer().isEmpty()
                ? Moment.of(
                        Optional.of("the server doesn't answer"),
                        request.conditions().waitLimit(),
                        s.since(request.sinceNanos()))
                : OperatorRules.momentOfRestart(s, request.conditions(), request.sinceNanos());
    }

    boolean waits() {
        return waiting != null;
    }
}
