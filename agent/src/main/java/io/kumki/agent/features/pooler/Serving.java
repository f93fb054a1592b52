package io.kumki.agent.features.pooler;

import io.kumki.agent.time.LoopClock;
import io.kumki.ha.leader.Stalls;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Whether poolers may send clients to the local server. It answers those that wait for that. On the
 * loop's context.
 */
final class Serving {

    /** How long a question stays open. */
    static final Duration WAIT = Duration.ofSeconds(1);

    private final LoopClock clock;
    private final Set<Promise<Boolean>> waiting = new LinkedHashSet<>();
    private long stopBeganNanos;
    private long untilNanos;
    private int timeline;

    Serving(LoopClock clock) {
        this.clock = clock;
        stops();
    }

    /** Call it before any pooler is held, so that no later answer ends that hold too early. */
    void stops() {
        stopBeganNanos = clock.nanos();
        untilNanos = stopBeganNanos;
    }

    /** A turn that began before the stop may still show the server as running. */
    boolean admitsClients(Situation s) {
        return s.nowNanos() - stopBeganNanos > 0
                && s.ongoing().isEmpty()
                && s.server().answer().isPresent()
                && !s.server().clientsHeldOff();
    }

    int timeline() {
        return timeline;
    }

    void observe(Situation s) {
        timeline = s.timeline();
        boolean serves =
                s.leads()
                        && !s.machines().cutOff()
                        && !Stalls.endLeadershipSoon(s)
                        && admitsClients(s)
                        && (s.server().primary() || s.followsRemote());
        untilNanos = s.nowNanos() + (serves ? s.leaseLeft().toNanos() : 0);
        if (!waiting.isEmpty() && now()) {
            List.copyOf(waiting).forEach(question -> question.tryComplete(true));
        }
    }

    boolean now() {
        return clock.nanos() - untilNanos < 0;
    }

    Future<Boolean> await() {
        if (now()) {
            return Future.succeededFuture(true);
        }
        Promise<Boolean> question = Promise.promise();
        waiting.add(question);
        clock.schedule(WAIT, () -> question.tryComplete(false));
        return question.future().onComplete(_ -> waiting.remove(question));
    }
}
