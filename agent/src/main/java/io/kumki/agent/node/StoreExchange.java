package io.kumki.agent.node;

import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.history.LeaderKeyAdoption;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A turn's exchange with etcd before the rules decide: read the cluster, then release or renew the
 * leader key.
 */
final class StoreExchange {

    private static final Logger LOG = LoggerFactory.getLogger(StoreExchange.class);

    /**
     * How much of the lease must remain after a failed read, to ask the members in failsafe mode.
     */
    private static final Duration FAILSAFE_ROUND = Duration.ofSeconds(2);

    private final MemberName me;
    private final LoopParts parts;
    private final LoopClock clock;
    private final ClusterStore store;
    private final Knowledge knowledge;
    private final Commitments own;
    private final LeaseKeeper lease;
    private final LoopMeter meter;
    private long configRevision = -1;

    /** Create revision of the leader key whose release wasn't answered. */
    private OptionalLong givenUpTerm = OptionalLong.empty();

    StoreExchange(
            MemberName me, LoopParts parts, Knowledge knowledge, Commitments own, LoopMeter meter) {
        this.me = me;
        this.parts = parts;
        this.clock = parts.clock();
        this.store = parts.store();
        this.knowledge = knowledge;
        this.own = own;
        this.lease = own.lease();
        this.meter = meter;
    }

    /** Reads the cluster. A leader gives up early enough to stop its server in time. */
    Future<ClusterView> read() {
        Duration budget = knowledge.settings().timing().retryTimeout();
        Situation s = knowledge.now();
        Duration margin =
                knowledge.settings().failsafeMode()
                        ? s.stopMargin().plus(FAILSAFE_ROUND)
                        : s.stopMargin();
        Duration limit =
                s.leadsByClock() ? Durations.shorter(budget, s.leaseLeft().minus(margin)) : budget;
        Duration atLeast = Duration.ofMillis(100);
        return meter.timed(
                "read",
                Within.limit(
                        own.ending().on(store.read()),
                        Durations.longer(limit, atLeast),
                        clock,
                        () ->
                                new IllegalStateException(
                                        "no answer in " + limit.toMillis() + " ms")));
    }

    void accept(ClusterView fresh) {
        if (knowledge.lastGood().isEmpty()
                || knowledge.view().leadership() instanceof Leadership.Unknown) {
            LOG.atInfo()
                    .addKeyValue("member", me)
                    .log(
                            knowledge.lastGood().isEmpty()
                                    ? "the cluster's state was read"
                                    : "etcd answers");
        }
        if (knowledge.lastGood().isEmpty()) {
            own.restarts().takeOver(fresh);
            // the previous agent's last write may still arrive
            knowledge.syncWriteUnanswered(fresh.sync().modRevision());
        }
        own.promise().storeShown(fresh.leadership());
        meter.saw(fresh.leadership());
        own.names().saw(fresh, clock.nanos(), knowledge.settings().timing().ttl());
        knowledge.etcdAnswered(fresh);
        fresh.systemIdentifier().ifPresent(parts.server()::clusterIs);
        parts.server().membersAre(List.copyOf(fresh.members().keySet()));
        if (fresh.config().isPresent()) {
            accept(fresh.config().get());
        }
    }

    private void accept(DynamicConfig config) {
        if (config.modRevision() == configRevision) {
            return;
        }
        boolean foreign = knowledge.dataMayBeForeign();
        // the same revision must be applied again once the data is this cluster's
        configRevision = foreign ? -1 : config.modRevision();
        Duration ttl = knowledge.settings().timing().ttl();
        knowledge.settingsChanged(parts.config().accept(config, !foreign));
        store.configure(knowledge.settings().timing());
        if (!knowledge.settings().timing().ttl().equals(ttl)) {
            lease.ttlChanged();
        }
    }

    void silent(Throwable cause) {
        meter.storeFailed();
        if (!(knowledge.view().leadership() instanceof Leadership.Unknown)) {
            LOG.atWarn()
                    .addKeyValue("member", me)
                    .addKeyValue("leaseLeftMs", knowledge.now().leaseLeft().toMillis())
                    .addKeyValue("error", String.valueOf(cause.getMessage()))
                    .log("etcd is silent");
        }
        own.names().etcdFellSilent();
        knowledge.etcdFellSilent();
    }

    /** Whether the leader key is this agent's, or may be taken over from the one before it. */
    private boolean mayRenew(Leadership.Held held) {
        return lease.had(held.leaseId())
                || own.names().inherited(held) && LeaderKeyAdoption.isOurs(knowledge.now());
    }

    /**
     * Whether the previous agent's release of the key may still arrive. No agent releases the key
     * while its server takes writes.
     */
    private boolean mayBeReleased(Leadership.Held held) {
        return own.names().inherited(held) && !knowledge.now().couldWrite();
    }

    /** Renews the leader lease; empty if this member does not hold the leader key. */
    Future<Optional<LeaseKeeper.Renewal>> renew() {
        if (knowledge.view().leadership() instanceof Leadership.Held held
                && held.holder().equals(me)
                && !mayRenew(held)) {
            knowledge.namesakeLeads(held.leaseId());
        }
        if (!(knowledge.view().leadership() instanceof Leadership.Held held)
                || !held.holder().equals(me)) {
            if (!knowledge.now().couldWrite()
                    && !(knowledge.view().leadership() instanceof Leadership.Unknown)) {
                lease.leadEnded();
            }
            return Future.succeededFuture(Optional.empty());
        }
        long left = knowledge.now().leaseLeft().toNanos();
        meter.renews(left);
        Duration limit = knowledge.settings().timing().retryTimeout();
        return meter.timed(
                        "renew",
                        Within.limit(
                                own.ending()
                                        .on(
                                                mayBeReleased(held)
                                                        ? lease.takeOver(held)
                                                        : lease.renew(held)),
                                limit,
                                clock,
                                () -> new IllegalStateException("no answer to the renewal")))
                .otherwise(LeaseKeeper.Renewal.UNKNOWN)
                .map(renewal -> {
                    if (renewal == LeaseKeeper.Renewal.UNKNOWN) {
                        silent(new IllegalStateException("the lease could not be renewed"));
                    } else if (renewal == LeaseKeeper.Renewal.LOST) {
                        knowledge.leadInDoubt("the leader key moved while the lease was renewed");
                    }
                    return Optional.of(renewal);
                });
    }

    /**
     * etcd did not answer the release of the leader key; see {@link #finishRelease}.
     *
     * @param decidedOn the view that led to the release. The lease alarm may have replaced it since
     */
    void releaseUnanswered(ClusterView decidedOn) {
        if (decidedOn.leadership() instanceof Leadership.Held held) {
            givenUpTerm = OptionalLong.of(held.createRevision());
        }
    }

    void released() {
        knowledge.leaderKeyReleased();
        if (!knowledge.now().couldWrite()) {
            lease.leadEnded();
        }
    }

    /**
     * Repeats an unanswered release until etcd confirms that the key is gone. The first request may
     * still arrive, so continuing that term could remove the key under a writable server.
     */
    Future<Void> finishRelease() {
        if (!(knowledge.view().leadership() instanceof Leadership.Held held)
                || !held.holder().equals(me)
                || !givenUpTerm.equals(OptionalLong.of(held.createRevision()))) {
            if (!(knowledge.view().leadership() instanceof Leadership.Unknown)) {
                givenUpTerm = OptionalLong.empty();
            }
            return Future.succeededFuture();
        }
        return store.releaseLeader(held)
                .map(outcome -> {
                    switch (outcome) {
                        case WriteOutcome.Applied _ -> released();
                        case WriteOutcome.Rejected _, WriteOutcome.Unknown _ ->
                                knowledge.leadInDoubt(
                                        "the release of the leader key isn't confirmed");
                    }
                    return null;
                });
    }
}
