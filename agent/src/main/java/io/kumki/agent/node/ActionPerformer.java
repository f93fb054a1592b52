package io.kumki.agent.node;

import io.kumki.agent.lease.FailsafePromise;
import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.lease.NameWatch;
import io.kumki.agent.lease.ShortLeasePort;
import io.kumki.agent.peers.Peers;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.history.Histories;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Carries out one action; each is one port call. */
final class ActionPerformer {

    private static final Logger LOG = LoggerFactory.getLogger(ActionPerformer.class);

    /** A small file of the data directory is read within this, or the disk is in trouble. */
    private static final Duration LOCAL_LIMIT = Duration.ofSeconds(2);

    private final MemberName self;
    private final LoopClock clock;
    private final ClusterStore store;
    private final PostgresServer server;
    private final ConfigurationSource config;
    private final LeaseKeeper lease;
    private final OperationRunner operations;
    private final CommandDesk commands;
    private final Consumer<Action.Exit> onExit;
    private final Runnable wake;
    private final Peers peers;
    private final ShortLeasePort shortLease;
    private final FailsafePromise promise;
    private final NameWatch names;
    private final EndingLimit ending;
    private final Knowledge knowledge;
    private boolean checkpointRuns;
    private boolean slotsAreChanging;
    private boolean replayIsResuming;
    private boolean exited;

    /** How an action ended. */
    sealed interface Outcome {
        record Done() implements Outcome {}

        /** The action's condition didn't hold, or it couldn't begin. */
        record Refused(String why) implements Outcome {}

        /** The store fell silent: it may have been done. */
        record StoreSilent(String why) implements Outcome {}

        default String text() {
            return switch (this) {
                case Done() -> "done";
                case Refused(String why) -> "refused: " + why;
                case StoreSilent(String why) -> "store silent: " + why;
            };
        }
    }

    private static final Outcome DONE = new Outcome.Done();

    ActionPerformer(
            MemberName self, LoopParts parts, Commitments own, Knowledge knowledge, Runnable wake) {
        this.self = self;
        this.clock = parts.clock();
        this.store = parts.store();
        this.server = parts.server();
        this.config = parts.config();
        this.onExit = parts.onExit();
        this.peers = parts.peers();
        this.shortLease = parts.guard().shortLease();
        this.lease = own.lease();
        this.names = own.names();
        this.ending = own.ending();
        this.operations = own.operations();
        this.commands = own.commands();
        this.promise = own.promise();
        this.knowledge = knowledge;
        this.wake = wake;
    }

    /** Tries each action of the upkeep in order, until etcd stops answering. */
    Future<Void> keepUp(Situation s, List<Action> actions) {
        if (actions.isEmpty()) {
            return Future.succeededFuture();
        }
        Action action = actions.getFirst();
        if (action instanceof Action.PublishFailsafe(var members)) {
            knowledge.failsafeWriteSent(members);
        }
        return perform(action, s)
                .compose(outcome -> {
                    if (outcome instanceof Outcome.StoreSilent) {
                        upkeepAborted(action, outcome);
                        return Future.succeededFuture();
                    }
                    if (action instanceof Action.PublishMember && outcome instanceof Outcome.Done) {
                        names.published();
                    }
                    if (action instanceof Action.SetSyncNames
                            && outcome instanceof Outcome.Refused) {
                        knowledge.syncNamesRefused();
                    }
                    if (action instanceof Action.WriteSync && outcome instanceof Outcome.Refused) {
                        knowledge.syncWriteRefused(s);
                    }
                    return keepUp(s, actions.subList(1, actions.size()));
                });
    }

    private void upkeepAborted(Action action, Outcome outcome) {
        if (action instanceof Action.WriteSync(_, long revision)) {
            knowledge.syncWriteUnanswered(revision);
        }
        // an agent that ends closes its connection itself
        LOG.atLevel(exited || commands.endsAgent() ? Level.DEBUG : Level.WARN)
                .addKeyValue("member", self)
                .addKeyValue("action", DecisionLog.describe(action))
                .addKeyValue("error", outcome.text())
                .log("etcd stopped answering, so the rest of this loop iteration is skipped");
    }

    Future<Outcome> perform(Action action, Situation s) {
        return attempt(action, s)
                .otherwise(
                        failure -> new Outcome.StoreSilent(String.valueOf(failure.getMessage())));
    }

    private Future<Outcome> attempt(Action action, Situation s) {
        return switch (action) {
            case Action.AskMembers _ -> done();
            case Action.Start(var operation) -> {
                if (operation.demotes() && !s.endingAsked()) {
                    server.stepsDown();
                }
                if (!operations.start(operation, barred(operation, s))) {
                    yield Future.succeededFuture(
                            new Outcome.Refused("another operation has just begun"));
                }
                commands.accepted(operation);
                yield done();
            }
            case Action.Fence() -> {
                server.stepsDown();
                operations.fence();
                yield done();
            }
            case Action.CancelOperation() -> {
                operations.cancel();
                yield done();
            }
            case Action.AcquireLeadership(var claim) -> acquire(s, claim);
            case Action.ReleaseLeadership(var lsn) -> release(s, lsn.orElse(null));
            case Action.FreeLeaderKey(var held) -> written(store.freeLeader(held, s.cluster()));
            case Action.EndGrants(long revision) -> {
                shortLease.close(revision);
                yield done();
            }
            case Action.BeginBootstrap() -> written(store.beginBootstrap());
            case Action.CancelBootstrap() -> written(store.cancelBootstrap());
            case Action.TakeLeadAfterBootstrap() -> written(lease.takeAfterBootstrap());
            case Action.RecordIdentifier(String identifier, boolean onlyIfAbsent) ->
                    written(store.putInitialize(identifier, onlyIfAbsent));
            case Action.WriteOwnConfig() ->
                    written(store.putConfig(config.ownDynamicConfig(), OptionalLong.empty()));
            case Action.ChangeConfig change -> change(change);
            case Action.ClearRequest(OptionalLong revision) ->
                    store.putFailover(FailoverRequest.NONE, revision)
                            .map(outcome ->
                                    outcome instanceof WriteOutcome.Rejected
                                            ? DONE // another request took its place
                                            : outcome(outcome));
            case Action.ReplaceRequest(FailoverRequest request) ->
                    written(store.putFailover(request, OptionalLong.of(request.modRevision())));
            case Action.RefuseCommand(var refusal) -> {
                commands.refused(refusal);
                yield done();
            }
            case Action.RefreshLease() -> ending.on(lease.refresh()).map(DONE);
            case Action.AskFailsafe ask -> askFailsafe(ask, s);
            case Action.PublishFailsafe(var members) -> written(store.putFailsafe(self, members));
            case Action.PublishMember(var member) ->
                    lease.leaseId().isPresent()
                            ? written(store.putMember(member, lease.leaseId().getAsLong()))
                            : Future.succeededFuture(new Outcome.Refused("no lease yet"));
            case Action.PublishStatus(var status) -> written(store.putStatus(self, status));
            case Action.PublishHistory(int timeline) ->
                    Within.limit(
                                    server.history(timeline),
                                    LOCAL_LIMIT,
                                    clock,
                                    () -> new IllegalStateException("the disk doesn't answer"))
                            .map(local ->
                                    Histories.merge(
                                            local,
                                            s.cluster().history(),
                                            self,
                                            timeline,
                                            s.settings().maxTimelinesHistory()))
                            .transform(history ->
                                    history.succeeded()
                                            ? written(store.putHistory(self, history.result()))
                                            : unreadable(timeline, history.cause()));
            case Action.CheckpointAfterPromote(int timeline) -> {
                checkpoint(timeline);
                yield done();
            }
            case Action.WriteSync(var state, long revision) ->
                    written(store.putSync(state, OptionalLong.of(revision)));
            case Action.DeleteSync(long revision) ->
                    written(store.deleteSync(OptionalLong.of(revision)));
            case Action.SetSyncNames(var value) ->
                    local(
                            "synchronous_standby_names can't be set",
                            server.setSynchronousStandbyNames(value));
            case Action.HoldClientsOff() ->
                    local("clients can't be blocked in pg_hba.conf", server.holdClientsOff());
            case Action.AdmitClients() ->
                    local("clients can't be admitted again in pg_hba.conf", server.admitClients());
            case Action.MarkEarlierCopy() ->
                    local(
                            "the data directory can't be marked as an earlier copy",
                            server.markEarlierCopy());
            case Action.PauseWalRecycling() -> {
                server.pauseWalRecycling();
                yield done();
            }
            case Action.AcceptDamagedWal() -> {
                server.acceptDamagedWal();
                yield done();
            }
            case Action.UnblockReplay() -> {
                server.unblockReplay();
                yield done();
            }
            case Action.Reconnect() -> {
                server.reconnect();
                yield done();
            }
            case Action.StopArchiver() -> {
                server.stopArchiver();
                yield done();
            }
            case Action.ResumeReplay() -> {
                resumeReplay();
                yield done();
            }
            case Action.ReconcileSlots(var changes) -> {
                reconcile(changes);
                yield done();
            }
            case Action.Exit exit -> {
                exited = true;
                onExit.accept(exit);
                yield done();
            }
        };
    }

    /**
     * A server becomes a primary only under a valid lease. The exception is a restart in
     * maintenance mode, which must work without etcd. A rule ends that restart if another member
     * takes the leader key. In maintenance mode, data is discarded only on request.
     */
    private Supplier<Optional<String>> barred(Operation operation, Situation s) {
        if (operation.discardsDataUnasked()) {
            return () ->
                    knowledge.settings().pause()
                            ? Optional.of("maintenance mode is on")
                            : Optional.empty();
        }
        if (!s.makesPrimary(operation)) {
            return Optional::empty;
        }
        return () ->
                operation instanceof Operation.Restart && knowledge.settings().pause()
                        ? Optional.empty()
                        : lease.unproven(clock.nanos());
    }

    /** Small files of the server's, and a signal. */
    private Future<Outcome> local(String failure, Future<OperationResult> work) {
        return Within.limit(
                        work,
                        LOCAL_LIMIT,
                        clock,
                        () -> new IllegalStateException("the disk doesn't answer"))
                .transform(result -> reported(failure, result));
    }

    /** A member that confirmed another leader keeps that promise, whatever a rule decides. */
    private Future<Outcome> acquire(Situation s, Optional<SyncState> claim) {
        Optional<MemberName> promised = promise.leader(clock.nanos());
        if (promised.isPresent()) {
            return Future.succeededFuture(
                    new Outcome.Refused(
                            "in failsafe mode this member confirmed that "
                                    + promised.get()
                                    + " stays leader"));
        }
        promise.asksForKey();
        return written(lease.acquire(s.cluster().revision(), claim));
    }

    private Future<Outcome> askFailsafe(Action.AskFailsafe ask, Situation s) {
        long sent = clock.nanos();
        FailsafeCall call =
                new FailsafeCall(
                        self,
                        s.self().addresses().connUrl().orElse(""),
                        s.self().addresses().apiUrl().orElse(""),
                        Optional.of(ask.slots()));
        return peers.askFailsafe(ask.members(), call, ask.limit())
                .map(replies -> agreed(ask, replies, sent, s.settings().timing().ttl()));
    }

    private Outcome agreed(
            Action.AskFailsafe ask,
            SortedMap<MemberName, Peers.FailsafeReply> replies,
            long sent,
            Duration ttl) {
        Duration promised = ttl;
        SortedMap<MemberName, Lsn> positions = new TreeMap<>();
        for (MemberName name : ask.members().keySet()) {
            switch (replies.get(name)) {
                case Peers.FailsafeReply.Agreed yes -> {
                    Duration theirs = yes.promised().orElse(ttl);
                    promised = Durations.shorter(theirs, promised);
                    yes.position().ifPresent(lsn -> positions.put(name, lsn));
                }
                case Peers.FailsafeReply.Refused(String why) -> {
                    return new Outcome.Refused(name + " doesn't agree: " + why);
                }
                case null -> {
                    return new Outcome.Refused(name + " gave no answer");
                }
            }
        }
        if (!lease.keep(sent, promised, clock.nanos())) {
            return new Outcome.Refused("the members confirmed only after the lease had ended");
        }
        knowledge.positionsReported(positions);
        return DONE;
    }

    /**
     * Writes the final position before releasing the key, so that the successor sees where the WAL
     * ends.
     */
    private Future<Outcome> release(Situation s, @Nullable Lsn lsn) {
        if (!(s.cluster().leadership() instanceof Leadership.Held held) || !s.iHoldKey()) {
            return Future.succeededFuture(
                    new Outcome.Refused("it isn't known whether this member holds the leader key"));
        }
        Future<WriteOutcome> position =
                lsn == null
                        ? Future.succeededFuture(new WriteOutcome.Applied(0))
                        : store.putStatus(self, CleanRelease.lastStatus(s, lsn));
        return position.compose(_ -> written(store.releaseLeader(held)));
    }

    /** Runs beside everything else: it may take long, and nothing waits for it. */
    private void checkpoint(int timeline) {
        if (checkpointRuns) {
            return;
        }
        checkpointRuns = true;
        server.checkpointedOn(timeline)
                .compose(already ->
                        already
                                ? Future.succeededFuture(true)
                                : server.checkpoint().map(result -> result.done()))
                .compose(written ->
                        written
                                ? server.resumeWalRecycling().map(true)
                                : Future.succeededFuture(false))
                .onComplete(result -> {
                    checkpointRuns = false;
                    if (result.succeeded() && result.result()) {
                        clock.execute(() -> {
                            knowledge.checkpointed(timeline);
                            wake.run();
                        });
                    } else {
                        LOG.atWarn()
                                .addKeyValue("timeline", timeline)
                                .addKeyValue("error", String.valueOf(result.cause()))
                                .log(
                                        "checkpoint after promotion failed; trying again in the next loop iteration");
                    }
                });
    }

    /** Beside the turn: nothing waits for it, and the next turn sees what came of it. */
    private void resumeReplay() {
        if (replayIsResuming) {
            return;
        }
        replayIsResuming = true;
        server.resumeReplay()
                .onComplete(result -> {
                    replayIsResuming = false;
                    LOG.atWarn()
                            .addKeyValue("member", self)
                            .addKeyValue(
                                    "reason", result.succeeded() ? result.result() : result.cause())
                            .log(
                                    "WAL replay was paused, so the agent resumes it. If the primary's higher"
                                            + " limits for connections or workers have paused it, the standby restarts"
                                            + " with those. To keep replay paused, enter maintenance mode");
                });
    }

    /**
     * Beside the turn as well: a slot that can't be moved takes its statement's limit, and the
     * lease must be renewed meanwhile.
     */
    private void reconcile(List<SlotChange> changes) {
        if (slotsAreChanging) {
            return;
        }
        slotsAreChanging = true;
        server.reconcileSlots(changes)
                .onComplete(result -> {
                    slotsAreChanging = false;
                    if (result.failed()) {
                        LOG.atWarn()
                                .addKeyValue("error", String.valueOf(result.cause()))
                                .log(
                                        "slots could not be changed; trying again in the next loop iteration");
                    }
                });
    }

    /** Not the store's fault: whatever else is due this turn is done. */
    private static Future<Outcome> unreadable(int timeline, Throwable cause) {
        LOG.atWarn()
                .addKeyValue("timeline", timeline)
                .addKeyValue("error", String.valueOf(cause.getMessage()))
                .log(
                        "the history of the timeline can't be read; trying again in the next loop iteration");
        return Future.succeededFuture(
                new Outcome.Refused("history of timeline " + timeline + " can't be read"));
    }

    private static Future<Outcome> reported(String failure, AsyncResult<OperationResult> result) {
        if (result.succeeded() && result.result().done()) {
            return done();
        }
        String why =
                result.succeeded()
                        ? String.valueOf(result.result())
                        : String.valueOf(result.cause().getMessage());
        LOG.atWarn()
                .addKeyValue("error", why)
                .log(failure + "; trying again in the next loop iteration");
        return Future.succeededFuture(new Outcome.Refused(why));
    }

    private static Future<Outcome> done() {
        return Future.succeededFuture(DONE);
    }

    private Future<Outcome> change(Action.ChangeConfig change) {
        return written(store.putConfig(change.values(), OptionalLong.of(change.revision())))
                .onSuccess(outcome -> {
                    if (outcome.equals(DONE)) {
                        LOG.atInfo()
                                .addKeyValue("reason", change.change())
                                .log("the leader has changed the dynamic configuration");
                    }
                });
    }

    private Future<Outcome> written(Future<WriteOutcome> write) {
        return ending.on(write).map(ActionPerformer::outcome);
    }

    private static Outcome outcome(WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Applied _ -> DONE;
            case WriteOutcome.Rejected(String reason, _) -> new Outcome.Refused(reason);
            case WriteOutcome.Unknown(String reason) -> new Outcome.StoreSilent(reason);
        };
    }
}
