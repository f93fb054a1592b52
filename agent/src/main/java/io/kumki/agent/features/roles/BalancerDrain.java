package io.kumki.agent.features.roles;

import io.kumki.agent.node.Companion;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.Durations;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.Balancers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the balancers' new connections wait while the local server would refuse them, and before
 * its planned stop (ADR 30).
 *
 * <p>The stop waits only for balancers that were sending connections here. It continues when each
 * has been refused and the running requests have ended, or when each has reported the end of its
 * last session. It waits no longer than the longest time that one has asked for.
 *
 * <p>{@link #admit} runs on the REST API's thread, and everything else on the loop's context.
 */
public final class BalancerDrain implements Balancers, Companion, ClientHold {

    private static final Logger LOG = LoggerFactory.getLogger(BalancerDrain.class);

    /** A balancer that hasn't asked for this long is gone. */
    private static final Duration SILENCE = Duration.ofSeconds(5);

    /**
     * Any client may send a check. Further names share one entry, which never counts as drained.
     */
    private static final int MOST_NAMES = 500;

    /** A procedure can't release its hold while etcd is unreachable. */
    private static final Duration HOLD_LIMIT = Duration.ofSeconds(60);

    private static final Duration STEP = Duration.ofMillis(10);

    /** The clients' work on the local server. */
    @FunctionalInterface
    public interface Requests {
        /**
         * Completes, on any thread, when the requests that run now have ended.
         *
         * @param longest a session that is older belongs to a pool, and not to one request
         * @param wanted false ends the wait; it is called on any thread
         */
        Future<Void> awaitEnd(Duration longest, BooleanSupplier wanted);
    }

    /**
     * @param refused the balancer has stopped opening connections since then
     */
    private record Admitted(long nanos, Duration drain, boolean refused) {}

    private record Drain(Promise<Void> ended, long beganNanos, Duration asked, Duration limit) {}

    private record Hold(long renewedNanos, Future<Void> drained) {}

    private final LoopClock clock;
    private final Requests requests;
    private final Map<String, Admitted> admitted = new HashMap<>();
    private final Map<String, Hold> holds = new HashMap<>();
    private Optional<Long> stopBeganNanos = Optional.empty();
    private Promise<Void> nextDrain = Promise.promise();
    private boolean serverAdmits = true;

    public BalancerDrain(LoopClock clock, Requests requests) {
        this.clock = clock;
        this.requests = requests;
    }

    @Override
    public synchronized boolean admit(Check check, boolean primary) {
        if (primary && isOpen()) {
            boolean fits = admitted.size() < MOST_NAMES || admitted.containsKey(check.balancer());
            admitted.put(
                    fits ? check.balancer() : "",
                    new Admitted(clock.nanos(), check.drain(), false));
            return true;
        }
        if (!primary) {
            // a primary that has failed must hand over without a wait
            admitted.clear();
        } else if (check.drained()) {
            admitted.remove(check.balancer());
        } else if (!check.balancer().isEmpty()) {
            admitted.computeIfPresent(
                    check.balancer(), (_, last) -> new Admitted(last.nanos(), last.drain(), true));
        }
        return false;
    }

    private boolean isOpen() {
        return serverAdmits && stopBeganNanos.isEmpty() && holds.isEmpty();
    }

    @Override
    public synchronized void afterTurn(Situation s) {
        forgetSilent();
        serverAdmits =
                s.server().running()
                        && !s.server().clientsHeldOff()
                        && s.procedures().stream().noneMatch(Procedure::hidesServer);
        // a turn that began before the stop doesn't show its operation
        stopBeganNanos =
                stopBeganNanos.filter(
                        began -> s.ongoing().isPresent() || s.nowNanos() - began <= 0);
        holds.values().removeIf(hold -> since(hold.renewedNanos()).compareTo(HOLD_LIMIT) > 0);
    }

    /**
     * Completes when the server may stop, and never fails. New connections wait until the running
     * operation has ended.
     */
    synchronized Future<Void> beforePlannedStop(Duration limit) {
        forgetSilent();
        stopBeganNanos = Optional.of(clock.nanos());
        return drain(limit);
    }

    @Override
    public synchronized Future<Void> keepHeld(String id) {
        forgetSilent();
        Hold before = holds.get(id);
        Future<Void> drained = before == null ? drain(HOLD_LIMIT) : before.drained();
        holds.put(id, new Hold(clock.nanos(), drained));
        return drained;
    }

    @Override
    public synchronized void release(String id) {
        holds.remove(id);
    }

    /** The end of the running or the next drain. Empty if no balancer sends connections here. */
    public synchronized Optional<Future<Void>> next() {
        forgetSilent();
        return admitted.isEmpty() ? Optional.empty() : Optional.of(nextDrain.future());
    }

    /** A drain admits no balancer, so it must not forget one. */
    private void forgetSilent() {
        if (stopBeganNanos.isEmpty() && holds.isEmpty()) {
            admitted.values().removeIf(last -> since(last.nanos()).compareTo(SILENCE) > 0);
        }
    }

    private Future<Void> drain(Duration limit) {
        Promise<Void> drained = nextDrain;
        Optional<Duration> asked =
                admitted.values().stream().map(Admitted::drain).max(Comparator.naturalOrder());
        if (asked.isPresent()) {
            await(
                    new Drain(
                            drained,
                            clock.nanos(),
                            asked.get(),
                            Durations.shorter(asked.get(), limit)),
                    Optional.empty());
        } else {
            end(drained);
        }
        return drained.future();
    }

    /**
     * @param requestsEnded empty while a balancer may still open connections
     */
    private synchronized void await(Drain drain, Optional<Future<Void>> requestsEnded) {
        if (drain.ended().future().isComplete()) {
            return;
        }
        boolean done = admitted.isEmpty() || requestsEnded.filter(Future::succeeded).isPresent();
        if (!done && since(drain.beganNanos()).compareTo(drain.limit()) < 0) {
            Optional<Future<Void>> next = requestsEnded.or(() -> watchRequests(drain));
            clock.schedule(STEP, () -> await(drain, next));
            return;
        }
        LOG.atInfo()
                .addKeyValue("millis", since(drain.beganNanos()).toMillis())
                .addKeyValue("balancersWithSessions", admitted.size())
                .addKeyValue("requestsEnded", done)
                .log("the drain has ended, and new connections wait in the load balancers");
        end(drain.ended());
    }

    private Optional<Future<Void>> watchRequests(Drain drain) {
        if (!admitted.values().stream().allMatch(Admitted::refused)) {
            return Optional.empty();
        }
        BooleanSupplier wanted = () -> !drain.ended().future().isComplete();
        return Optional.of(
                requests.awaitEnd(drain.asked(), wanted)
                        .onFailure(failure -> {
                            if (wanted.getAsBoolean()) {
                                LOG.atInfo()
                                        .addKeyValue("error", failure.toString())
                                        .log(
                                                "can't list the running requests, so the drain waits for the balancers' sessions");
                            }
                        }));
    }

    private void end(Promise<Void> drained) {
        admitted.clear();
        nextDrain = Promise.promise();
        drained.complete();
    }

    private Duration since(long nanos) {
        return Duration.ofNanos(clock.nanos() - nanos);
    }
}
