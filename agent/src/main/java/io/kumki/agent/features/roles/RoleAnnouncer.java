package io.kumki.agent.features.roles;

import io.kumki.agent.node.Companion;
import io.kumki.agent.time.Deadline;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls all {@link RoleListener}s side by side, each with a time limit. A primary waits at most one
 * {@code ttl}.
 */
public final class RoleAnnouncer implements Companion {

    private static final Logger LOG = LoggerFactory.getLogger(RoleAnnouncer.class);

    private final List<Subscriber> subscribers;
    private final BalancerDrain balancers;
    private final LoopClock clock;

    /**
     * The {@code ttl} while this member leads a standby cluster, or with a server that may take
     * writes.
     */
    private volatile Optional<Duration> leading = Optional.empty();

    private volatile boolean couldWrite;

    /** On the loop's context only. */
    private static final class Subscriber {
        final RoleListener listener;
        Optional<MemberName> told = Optional.empty();
        Future<Void> call = Future.succeededFuture();

        Subscriber(RoleListener listener) {
            this.listener = listener;
        }
    }

    public RoleAnnouncer(
            List<? extends RoleListener> listeners, BalancerDrain balancers, LoopClock clock) {
        this.balancers = balancers;
        this.subscribers = listeners.stream().map(Subscriber::new).toList();
        this.clock = clock;
    }

    @Override
    public void afterTurn(Situation s) {
        Duration ttl = s.settings().timing().ttl();
        couldWrite = s.couldWrite();
        leading =
                Optional.of(ttl).filter(_ -> s.iHoldKey() && (s.couldWrite() || s.followsRemote()));
        Optional<MemberName> primary = primary(s);
        for (Subscriber one : subscribers) {
            if (primary.isEmpty()) {
                one.told = primary;
            } else if (!one.told.equals(primary) || one.call.failed()) {
                one.told = primary;
                one.call = limited(one, ttl, () -> one.listener.primaryChanged(primary.get()));
            }
        }
    }

    /** Blocks the thread of the stop until all listeners are ready, at most for {@code limit}. */
    public void beforePlannedStop(Duration limit) throws InterruptedException {
        Optional<Duration> ttl = leading;
        if (ttl.isEmpty()) {
            return;
        }
        Deadline deadline = Deadline.in(Durations.shorter(limit, ttl.get()));
        drainBalancers(deadline);
        Duration wait = deadline.left();
        awaitAll(
                wait,
                one -> {
                    one.told = Optional.empty();
                    return couldWrite
                            ? one.listener.beforePlannedStop(wait)
                            : one.listener.beforeStandbyLeaderStop(wait);
                });
    }

    /** This comes first, so that the listeners' clients can write meanwhile. */
    private void drainBalancers(Deadline deadline) throws InterruptedException {
        CountDownLatch drained = new CountDownLatch(1);
        clock.execute(() ->
                balancers
                        .beforePlannedStop(deadline.left().dividedBy(2))
                        .onComplete(_ -> drained.countDown()));
        if (!drained.await(deadline.left().toMillis(), TimeUnit.MILLISECONDS)) {
            LOG.warn("the load balancers weren't drained in time; stopping the server anyway");
        }
    }

    /** Like {@link #beforePlannedStop}, and also announces the restart of a standby. */
    public void beforePlannedRestart(Duration limit) throws InterruptedException {
        if (leading.isPresent()) {
            beforePlannedStop(limit);
        } else {
            awaitAll(limit, one -> one.listener.beforeStandbyRestart());
        }
    }

    private void awaitAll(Duration limit, Function<Subscriber, Future<Void>> call)
            throws InterruptedException {
        CountDownLatch ready = new CountDownLatch(subscribers.size());
        for (Subscriber one : subscribers) {
            clock.execute(() ->
                    limited(one, limit, () -> call.apply(one)).onComplete(_ -> ready.countDown()));
        }
        if (!ready.await(limit.toMillis(), TimeUnit.MILLISECONDS)) {
            LOG.warn("queries weren't held back in time; stopping the server anyway");
        }
    }

    /** The leader key comes before the promotion, so it doesn't show a primary. */
    private static Optional<MemberName> primary(Situation s) {
        if (s.iHoldKey()) {
            return Optional.of(s.me())
                    .filter(_ ->
                            s.ongoing().isEmpty()
                                    && s.server().primary()
                                    && !s.server().clientsHeldOff());
        }
        return s.cluster()
                .leaderMember()
                .filter(leader -> leader.status().primary() && leader.status().running())
                .map(Member::name);
    }

    /** A listener that throws only fails its own call. */
    private Future<Void> limited(Subscriber one, Duration limit, Supplier<Future<Void>> call) {
        return Within.limit(
                        Future.succeededFuture().compose(_ -> call.get()),
                        limit,
                        clock,
                        () -> new TimeoutException("no answer in " + limit.toMillis() + " ms"))
                .onFailure(failure ->
                        LOG.atWarn()
                                .addKeyValue("listener", one.listener.getClass().getSimpleName())
                                .addKeyValue("error", failure.toString())
                                .log(
                                        "a feature couldn't follow the primary, so its clients may see errors"));
    }
}
