package io.kumki.agent.features.changes;

import io.kumki.dcs.LeaderChangeStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.LeaderChanges.Phase;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the loop's decisions and records each change of leader. A leader that steps down writes
 * its reason. Its successor adds the entry once its server has the new role.
 *
 * <p>The loop never waits for these writes, and no rule reads them. Loop's context only.
 */
public final class LeaderChangeRecorder {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeRecorder.class);

    /** Each try may take a whole {@code retry_timeout}. */
    private static final int TRIES = 3;

    private final LeaderChangeStore store;
    private Optional<Leadership.Held> term = Optional.empty();
    private Optional<Boolean> leaseRanOut = Optional.empty();
    private Optional<LeaderTakeover> takeover = Optional.empty();
    private volatile Succession succession = Succession.UNKNOWN;
    private Optional<String> stopReason = Optional.empty();
    private long recordedGeneration;
    private boolean ledStandbyCluster;

    /** The term before the current one, until the current holder is seen as more than a standby. */
    private Optional<EndedTerm> previous = Optional.empty();

    private record EndedTerm(Leadership.Held term, boolean leaseRanOut) {}

    public LeaderChangeRecorder(LeaderChangeStore store) {
        this.store = store;
    }

    /** The same rules, with each decision shown to this recorder. */
    public Function<Situation, Decision> watching(Function<Situation, Decision> rules) {
        return s -> {
            Decision decision = rules.apply(s);
            observe(s, decision);
            return decision;
        };
    }

    /** For this member's next promotion. Any thread may call it. */
    public Succession succession() {
        return succession;
    }

    private void observe(Situation s, Decision decision) {
        followTerm(s);
        followStandbyCluster(s);
        // the last step of a handover only says that a successor is ready; the first one says why
        if (s.memory().leader().stepDown().isEmpty()) {
            stopReason = decision.memory().leader().stepDown().map(_ -> decision.reason());
        }
        for (Action action : decision.actions()) {
            if (action instanceof Action.AcquireLeadership) {
                takeover =
                        Optional.of(new LeaderTakeover(s, term, leaseRanOut.orElse(false)))
                                .filter(LeaderTakeover::changesLeader);
                succession = takeover.map(LeaderTakeover::succession).orElse(Succession.UNKNOWN);
            } else if (action instanceof Action.ReleaseLeadership(Optional<Lsn> lastLsn)) {
                // a failed promotion must not replace the resignation of the last primary
                boolean neverPromoted =
                        takeover.isPresent() && Published.role(s).is(ServerRole.REPLICA);
                takeover = Optional.empty();
                if (!neverPromoted) {
                    resign(
                            s,
                            s.endingAsked()
                                    ? "its agent was stopped"
                                    : stopReason.orElse(decision.reason()),
                            lastLsn);
                }
            }
        }
        if (s.iHoldKey() && s.server().standby()) {
            // a holder of the key may be promoted without an election that this agent saw
            succession = takeover.orElseGet(() -> new LeaderTakeover(s, term, true)).succession();
        }
        if (s.iHoldKey() && (s.server().primary() || s.settings().standbyCluster().isPresent())) {
            Restoration.of(s)
                    .ifPresentOrElse(
                            done -> restored(done, s),
                            () ->
                                    takeover.ifPresent(done ->
                                            append(stored -> done.entry(s, stored), TRIES)));
            takeover = Optional.empty();
        }
    }

    private void restored(Restoration done, Situation leading) {
        if (done.generation().number() != recordedGeneration) {
            recordedGeneration = done.generation().number();
            Optional<MemberName> from =
                    takeover.isEmpty()
                            ? Optional.of(leading.me())
                            : takeover.flatMap(LeaderTakeover::former).map(Leadership.Held::holder);
            append(_ -> done.entry(leading, from), TRIES);
        }
    }

    /** A standby leader is promoted without an election. */
    private void followStandbyCluster(Situation s) {
        if (s.etcdSilent()) {
            return;
        }
        if (ledStandbyCluster && s.iHoldKey() && s.server().primary() && !s.followsRemote()) {
            LeaderChanges.Entry entry =
                    new LeaderChanges.Entry(
                            s.wallClock().truncatedTo(ChronoUnit.MILLIS),
                            s.timeline(),
                            Optional.empty(),
                            s.me(),
                            "the standby cluster was promoted",
                            Optional.empty(),
                            "",
                            List.of());
            append(_ -> entry, TRIES);
        }
        ledStandbyCluster =
                s.iHoldKey()
                        && !s.server().primary()
                        && (ledStandbyCluster || s.followsRemote() && s.server().standby());
    }

    private void followTerm(Situation s) {
        if (s.cluster().leadership() instanceof Leadership.Held held) {
            if (term.filter(
                            known ->
                                    known.createRevision() == held.createRevision()
                                            && known.holder().equals(held.holder()))
                    .isEmpty()) {
                endTerm(s);
                previous = term.map(ended -> new EndedTerm(ended, leaseRanOut.orElse(false)));
            }
            term = Optional.of(held);
            leaseRanOut = Optional.empty();
            previous = previous.filter(_ -> holderIsStandby(s, held));
            takeover = takeover.filter(_ -> s.iHoldKey());
        } else if (s.vacant()) {
            endTerm(s);
        } else {
            previous = Optional.empty(); // the holder may be promoted unseen
        }
    }

    /**
     * A holder that remained a standby never led, so the term before it explains the next change.
     */
    private void endTerm(Situation s) {
        if (term.isEmpty() || leaseRanOut.isPresent()) {
            return;
        }
        Leadership.Held ended = term.get();
        if (previous.isPresent() && holderIsStandby(s, ended)) {
            term = previous.map(EndedTerm::term);
            leaseRanOut = previous.map(EndedTerm::leaseRanOut);
        } else {
            leaseRanOut =
                    Optional.of(
                            s.cluster()
                                    .member(ended.holder())
                                    .filter(member -> member.leaseId() == ended.leaseId())
                                    .isEmpty());
        }
        previous = Optional.empty();
    }

    private static boolean holderIsStandby(Situation s, Leadership.Held held) {
        Optional<ServerRole> role =
                held.holder().equals(s.me())
                        ? Optional.of(Published.role(s))
                        : s.cluster().member(held.holder()).map(member -> member.status().role());
        return role.equals(Optional.of(ServerRole.REPLICA));
    }

    private void resign(Situation s, String reason, Optional<Lsn> lastLsn) {
        if (s.cluster().leadership() instanceof Leadership.Held held && s.iHoldKey()) {
            store.putResignation(
                            new LeaderChanges.Resignation(
                                    s.me(),
                                    held.createRevision(),
                                    reason,
                                    lastLsn,
                                    phases(s),
                                    Optional.of(s.wallClock())
                                            .filter(_ ->
                                                    lastLsn.isPresent()
                                                            && s.cluster()
                                                                    .failover()
                                                                    .leader()
                                                                    .equals(Optional.of(s.me())))))
                    .compose(LeaderChangeRecorder::applied)
                    .onFailure(LeaderChangeRecorder::warn);
        }
    }

    /** Empty unless the server was stopped cleanly for a hand-over. */
    private static List<Phase> phases(Situation s) {
        return s.memory()
                .leader()
                .stepDown()
                .flatMap(step ->
                        step.shutdown()
                                .map(down ->
                                        List.of(
                                                Phase.between(
                                                        "checkpoint and shutdown",
                                                        step.startedNanos(),
                                                        down.knownNanos()),
                                                Phase.between(
                                                        "hand-over",
                                                        down.knownNanos(),
                                                        s.nowNanos()))))
                .orElse(List.of());
    }

    private void append(Function<LeaderChanges, LeaderChanges.Entry> next, int triesLeft) {
        store.readLeaderChanges()
                .compose(stored -> {
                    LeaderChanges.Entry entry = next.apply(stored);
                    // a try whose answer was lost may have been applied
                    return stored.entries().contains(entry)
                            ? Future.<Void>succeededFuture()
                            : store.putLeaderChanges(stored.with(entry))
                                    .compose(LeaderChangeRecorder::applied);
                })
                .onFailure(failure -> {
                    if (triesLeft > 1) {
                        append(next, triesLeft - 1);
                    } else {
                        warn(failure);
                    }
                });
    }

    private static Future<Void> applied(WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Applied _ -> Future.succeededFuture();
            case WriteOutcome.Rejected(String reason, _) -> Future.failedFuture(reason);
            case WriteOutcome.Unknown(String reason) -> Future.failedFuture(reason);
        };
    }

    private static void warn(Throwable failure) {
        LOG.atWarn()
                .addKeyValue("error", failure.getMessage())
                .log(
                        "the reason for a change of leader can't be written to etcd, so kumkictl why won't show it");
    }
}
