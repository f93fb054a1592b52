package io.kumki.agent.node;

import io.kumki.agent.ha.Interlocks;
import io.kumki.agent.ha.Upkeep;
import io.kumki.agent.ha.model.Action;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Durations;
import io.kumki.agent.ha.model.LocalServer;
import io.kumki.agent.ha.model.Operation;
import io.kumki.agent.ha.model.OperationOutcome;
import io.kumki.agent.ha.model.OperatorCommand;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.host.CrashFile;
import io.kumki.agent.lease.GuardDuty;
import io.kumki.agent.lease.LeaseAlarm;
import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.lease.LeaseNotes;
import io.kumki.agent.peers.PrimaryWatch;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.restapi.EventJournal;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeControl.FailsafeAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.kumki.restapi.NodeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop of one member: look, decide, act, publish.
 *
 * <ol>
 *   <li>Handle an expired lease first, before any queued event or remote call.
 *   <li>Read etcd and observe the server, in parallel.
 *   <li>Renew the lease if this member holds the leader key.
 *   <li>Decide. If the rules need other members' answers, ask them and decide again.
 *   <li>Perform the actions in order until one fails. Of a failed decision, only the observations
 *       are remembered.
 *   <li>Do the upkeep, publish, run the companions, wait.
 * </ol>
 *
 * <p>All methods run on one context unless marked otherwise. Only one turn runs at a time, and
 * events wait for the next. The lease alarm fires even while a turn is waiting.
 */
public final class HaLoop {

    private static final Logger LOG = LoggerFactory.getLogger(HaLoop.class);

    /**
     * Members that don't answer within this count as unreachable. It is short because there is no
     * leader.
     */
    private static final Duration ELECTION_ASK_LIMIT = Duration.ofSeconds(1);

    /** While there is a leader, a slow answer is better than none. */
    private static final Duration ASK_LIMIT = Duration.ofSeconds(2);

    /**
     * New members and requests reach a leader at least this late, so that a burst of changes costs
     * one turn.
     */
    private static final Duration MEMBER_CHANGE_DELAY = Duration.ofMillis(200);

    private final LoopParts parts;
    private final LoopClock clock;
    private final MemberName me;
    private final Commitments own;
    private final Knowledge knowledge;
    private final StoreExchange etcd;
    private final ServerLook look;
    private final ActionPerformer performer;
    private final NodePublisher publisher;
    private final LoopMeter meter;
    private final TurnPace pace;
    private final LeaseAlarm alarm;
    private final QuietView quiet = new QuietView();
    private final List<Companion> companions = new ArrayList<>();

    private boolean running;
    private boolean turning;
    private boolean wokenMeanwhile;
    private long nextTurnNanos;
    private LoopClock.@Nullable Timer nextTurn;

    public HaLoop(LoopParts parts) {
        this.parts = parts;
        this.clock = parts.clock();
        this.me = parts.config().self(false).name();
        this.meter = new LoopMeter(clock, me);
        this.pace = new TurnPace(clock);
        EventJournal events = new EventJournal(me.value(), clock.wall());
        this.own =
                Commitments.none(
                        me,
                        parts.store(),
                        new OperationRunner(
                                parts.server(), parts.config(), clock, this::wake, events::add),
                        clock);
        this.knowledge = new Knowledge(parts, own);
        this.etcd = new StoreExchange(me, parts, knowledge, own, meter);
        this.look = new ServerLook(parts, knowledge, own.operations(), this::tellGuards);
        this.performer = new ActionPerformer(me, parts, own, knowledge, this::wake);
        this.alarm = new LeaseAlarm(clock, knowledge::now, this::leaseComesToItsEnd);
        PrimaryWatch primaries =
                new PrimaryWatch(parts.peers(), clock, knowledge::now, () -> fresh(Duration.ZERO));
        this.publisher =
                new NodePublisher(
                        parts,
                        knowledge,
                        own,
                        look,
                        new NodePublisher.Records(meter, pace, events, primaries));
        companions.add(this::reportEndOfLeadership);
        companions.add(this::saveConfiguration);
        companions.add(whileRunning(_ -> primaries.look()));
    }

    /** Before {@link #start}: adds work that runs after each turn, until the loop stops. */
    public void accompany(Companion companion) {
        companions.add(whileRunning(companion));
    }

    private Companion whileRunning(Companion companion) {
        return s -> {
            if (running) {
                companion.afterTurn(s);
            }
        };
    }

    private void reportEndOfLeadership(Situation s) {
        if (s.leadershipIsOver()) {
            own.operations().leadershipEnded();
        }
    }

    private void saveConfiguration(Situation s) {
        if (s.ongoing().isEmpty() && knowledge.dataIsOfThisCluster()) {
            parts.config().turnEnded();
        }
    }

    /** Before {@link #start}: continues the crash count of the previous agent. */
    public void keepCrashes(CrashFile file) {
        knowledge.crashesInherited(file.read(clock.nanos()));
        accompany(s -> file.write(s.memory().leader().crashes()));
    }

    /** Before {@link #start}: continues with the leases of the previous agent. */
    public void keepLeases(LeaseNotes notes) {
        own.lease().continueFrom(notes);
    }

    /** Begins to turn. */
    public void start() {
        running = true;
        parts.store().configure(knowledge.settings().timing());
        parts.store().watch(change -> clock.execute(() -> changed(change)));
        parts.server().onProcessChange(() -> clock.execute(this::wake));
        wake();
    }

    /** Ends all turning at once, without touching the server or the store. */
    public void stop() {
        running = false;
        cancelNextTurn();
        alarm.cancel();
    }

    /** Like {@link #stop}, but completes when the running turn has written the member key. */
    public Future<Void> stopAfterTurn() {
        stop();
        Promise<Void> ended = Promise.promise();
        companions.add(_ -> ended.tryComplete());
        return turning ? ended.future() : Future.succeededFuture();
    }

    /**
     * Ends this member cleanly: stops the server, releases the leader key, then calls {@code
     * onExit}.
     */
    public void requestShutdown() {
        own.commands().shutdown();
        own.ending().begin();
        wake();
    }

    /** Turns now, or as soon as the running turn has ended. */
    public void wake() {
        if (!running) {
            return;
        }
        quiet.disturbed();
        if (turning) {
            wokenMeanwhile = true;
        } else {
            beginTurn();
        }
    }

    /** An operator asks for a restart of the server; completes when it is over or refused. */
    public Future<NodeControl.RestartResult> restart(ScheduledRestart.Conditions conditions) {
        Future<NodeControl.RestartResult> result =
                own.commands().restart(new OperatorCommand.RestartNow(conditions));
        wake();
        return result;
    }

    /** An operator requests a new base backup; completes when it has begun or is refused. */
    public Future<NodeControl.ReinitializeResult> reinitialize(
            OperatorCommand.Reinitialize command) {
        Future<NodeControl.ReinitializeResult> result = own.commands().reinitialize(command);
        wake();
        return result;
    }

    /** One restart may wait for its time; false if one does. */
    public boolean schedule(ScheduledRestart restart) {
        boolean taken = own.restarts().add(restart);
        publisher.scheduledRestartChanged();
        wake();
        return taken;
    }

    /** False if none was scheduled. */
    public boolean unschedule() {
        boolean was = own.restarts().remove();
        publisher.scheduledRestartChanged();
        wake();
        return was;
    }

    private void changed(ClusterStore.Change change) {
        quiet.disturbed();
        switch (change) {
            case LEADER, CONFIG, FAILOVER, INITIALIZE, ANY -> wake();
            case MEMBER -> {
                boolean soon = nextTurnNanos - clock.nanos() <= MEMBER_CHANGE_DELAY.toNanos();
                if (knowledge.view().leadership().heldBy(me) && !turning && !soon) {
                    scheduleTurn(MEMBER_CHANGE_DELAY);
                }
            }
            case STATUS, SYNC, OTHER -> {}
        }
    }

    private void beginTurn() {
        turning = true;
        wokenMeanwhile = false;
        cancelNextTurn();
        long begun = pace.begins();
        turn().onComplete(result -> {
            turning = false;
            meter.turned(clock.nanos() - begun);
            Decision.Next next = result.succeeded() ? result.result() : failed(result.cause());
            endTurn(next);
        });
    }

    /**
     * The loop continues after a defect, because a primary without a loop loses its lease and then
     * its server.
     */
    private Decision.Next failed(Throwable cause) {
        LOG.atError()
                .addKeyValue("member", me)
                .setCause(cause)
                .log("a loop iteration failed because of a defect; please report it");
        return new Decision.Next.After(Duration.ofSeconds(1));
    }

    private Future<Decision.Next> turn() {
        takeResults();
        Situation s = knowledge.now();
        GuardDuty.tell(parts.guard(), s);
        if (!s.leaseRanOut() || s.paused() || fencing(s)) {
            return ordinaryTurn();
        }
        Future<Void> observed =
                knowledge.serverIsStale() ? look.observe().mapEmpty() : Future.succeededFuture();
        return observed.compose(_ -> {
            if (knowledge.now().couldWrite()) {
                knowledge.leadInDoubt("the lease ran out");
                return decideAndAct();
            }
            own.lease().leadEnded();
            return ordinaryTurn();
        });
    }

    private static boolean fencing(Situation s) {
        return s.ongoing().isPresent()
                && s.ongoing().get().operation() instanceof Operation.FenceStop;
    }

    private Future<Decision.Next> ordinaryTurn() {
        if (!quiet.serves(knowledge.now())) {
            return freshTurn();
        }
        return look.observe()
                .compose(_ -> look.compareTarget())
                .compose(_ -> {
                    Situation s = knowledge.forRules();
                    boolean goesOn = quiet.serves(s) && QuietView.isIdle(parts.decide().apply(s));
                    return goesOn ? decideAndAct() : freshTurn();
                });
    }

    private Future<Decision.Next> freshTurn() {
        quiet.asks(clock.nanos());
        Future<ClusterView> read = etcd.read();
        Future<LocalServer> observed = look.observe();
        return Future.join(read.otherwiseEmpty(), observed)
                .compose(_ -> {
                    if (read.succeeded()) {
                        etcd.accept(read.result());
                        quiet.answered();
                        if (knowledge.settings().pause()) {
                            tellGuards(); // the renewal may outlast their deadline
                        }
                    } else {
                        etcd.silent(read.cause());
                        quiet.disturbed();
                    }
                    return etcd.finishRelease();
                })
                .compose(_ -> etcd.renew())
                .compose(renewal -> {
                    renewal.ifPresent(this::renewed);
                    return look.compareTarget();
                })
                .compose(_ -> decideAndAct());
    }

    private void renewed(LeaseKeeper.Renewal renewal) {
        if (renewal == LeaseKeeper.Renewal.UNKNOWN) {
            quiet.disturbed();
        } else if (renewal == LeaseKeeper.Renewal.LOST) {
            wokenMeanwhile = true;
        }
        setLeaseAlarm();
    }

    /** A watchdog is disarmed as soon as the server is seen to have ended, not a turn later. */
    private void tellGuards() {
        if (running) {
            GuardDuty.tell(parts.guard(), knowledge.now());
        }
    }

    private Future<Decision.Next> decideAndAct() {
        scheduledRestartIfDue();
        Situation s = knowledge.forRules();
        if (s.server().primary() && s.iHoldKey() && s.leadsByClock()) {
            meter.writable();
        }
        Decision first = parts.decide().apply(s);
        List<Member> questions = first.questions();
        if (questions.isEmpty()) {
            return act(s, first);
        }
        knowledge.remember(first.memory());
        return parts.peers()
                .ask(questions, s.vacant() ? ELECTION_ASK_LIMIT : ASK_LIMIT)
                .compose(answers -> lookBeforeHandOver(s).map(answers))
                .compose(answers -> {
                    Situation asked = knowledge.with(answers);
                    return act(asked, parts.decide().apply(asked));
                });
    }

    /** An operator may have started the server while this turn waited for etcd and the members. */
    private Future<?> lookBeforeHandOver(Situation s) {
        return s.memory().leader().stepDown().isPresent()
                ? look.observe()
                : Future.succeededFuture();
    }

    private Future<Decision.Next> act(Situation s, Decision decision) {
        return performInOrder(s, decision.actions(), 0)
                .compose(outcome -> {
                    boolean complete =
                            outcome instanceof ActionPerformer.Outcome.Done
                                    && decision.questions().isEmpty();
                    // the next turn may no longer see what this one saw, such as a rollback of etcd
                    knowledge.remember(
                            complete ? decision.memory() : Interlocks.refreshed(s).memory());
                    String leader = knowledge.view().leader().map(MemberName::value).orElse("");
                    publisher.note(s, decision, outcome, leader);
                    publisher.publish();
                    if (!QuietView.isIdle(decision)) {
                        quiet.disturbed();
                    }
                    boolean silent = outcome instanceof ActionPerformer.Outcome.StoreSilent;
                    Decision.Next next =
                            complete ? decision.next() : new Decision.Next.After(TurnPace.BREATH);
                    return silent
                            ? Future.succeededFuture(next)
                            : upkeep().map(again -> sooner(next, again));
                });
    }

    private Future<ActionPerformer.Outcome> performInOrder(
            Situation s, List<Action> actions, int index) {
        if (index >= actions.size()) {
            return Future.succeededFuture(new ActionPerformer.Outcome.Done());
        }
        Action action = actions.get(index);
        return performer
                .perform(action, s)
                .compose(outcome -> {
                    afterAction(s, action, outcome);
                    return outcome instanceof ActionPerformer.Outcome.Done
                            ? performInOrder(s, actions, index + 1)
                            : Future.succeededFuture(outcome);
                });
    }

    private void afterAction(Situation s, Action action, ActionPerformer.Outcome outcome) {
        switch (action) {
            case Action.AcquireLeadership _ -> {
                if (outcome instanceof ActionPerformer.Outcome.Done) {
                    meter.elected();
                }
                setLeaseAlarm();
            }
            case Action.TakeLeadAfterBootstrap(), Action.AskFailsafe _ -> setLeaseAlarm();
            case Action.ReleaseLeadership _ -> {
                if (outcome instanceof ActionPerformer.Outcome.Done) {
                    etcd.released();
                } else if (outcome instanceof ActionPerformer.Outcome.StoreSilent) {
                    etcd.releaseUnanswered(s.cluster());
                }
            }
            default -> {}
        }
    }

    private Future<Optional<Duration>> upkeep() {
        Situation s = knowledge.now();
        Upkeep.Plan plan = Upkeep.plan(s, own.restarts().waiting());
        knowledge.remember(plan.memory());
        quiet.turnDid(plan.actions());
        return performer.keepUp(s, plan.actions()).map(plan.again());
    }

    private static Decision.Next sooner(Decision.Next next, Optional<Duration> again) {
        return switch (next) {
            case Decision.Next.AtOnce() -> next;
            case Decision.Next.After(Duration delay) ->
                    new Decision.Next.After(
                            again.map(soon -> Durations.shorter(soon, delay)).orElse(delay));
            case Decision.Next.LoopWait() ->
                    again.<Decision.Next>map(Decision.Next.After::new).orElse(next);
        };
    }

    /** Another member can't reach etcd and asks whether it may stay leader. */
    public Future<FailsafeAnswer> failsafe(FailsafeCall call) {
        FailsafeAnswer answer = own.promise().answer(call, knowledge.now());
        publisher.publish();
        return Future.succeededFuture(answer);
    }

    private void endTurn(Decision.Next next) {
        Situation s = knowledge.now();
        companions.forEach(companion -> companion.afterTurn(s));
        if (!running) {
            return;
        }
        boolean follows =
                knowledge.view().leader().filter(leader -> !leader.equals(me)).isPresent();
        scheduleTurn(
                pace.afterTurn(
                        next,
                        wokenMeanwhile,
                        follows && own.operations().ongoing().isEmpty(),
                        knowledge.settings().timing().loopWait(),
                        knowledge.settings().pause()
                                ? Optional.empty()
                                : own.restarts().untilDue(clock.wall())));
    }

    private void scheduleTurn(Duration wait) {
        cancelNextTurn();
        nextTurnNanos = clock.nanos() + wait.toNanos();
        nextTurn =
                clock.schedule(
                        wait,
                        () -> {
                            if (running && !turning) {
                                beginTurn();
                            }
                        });
    }

    /** The agent ends in good order. */
    public void endGuard() {
        GuardDuty.end(parts.guard(), knowledge.now());
    }

    /** The guard's keep-alive may move the end, so it comes first. */
    private void setLeaseAlarm() {
        GuardDuty.tell(parts.guard(), knowledge.now());
        alarm.set();
    }

    private void leaseComesToItsEnd() {
        if (!running || own.lease().facts().leaderUntilNanos().isEmpty()) {
            return;
        }
        if (!turning) {
            alarm.ringAgain();
            beginTurn();
            return;
        }
        knowledge.leadInDoubt("the lease is about to end while a loop iteration is waiting");
        Situation s = knowledge.forRules();
        Decision decision = parts.decide().apply(s);
        for (Action action : decision.actions()) {
            boolean stops =
                    action instanceof Action.Fence
                            || action instanceof Action.Start(Operation.StopInTime _);
            if (stops) {
                performer
                        .perform(action, s)
                        .onSuccess(outcome -> publisher.note(s, decision, outcome, ""));
            }
        }
        alarm.ringAgain();
    }

    /**
     * Operations and checkpoints that ended are taken into the memory between turns, never within
     * one.
     */
    private void takeResults() {
        own.operations()
                .takeEnded()
                .ifPresent(ended -> {
                    Operation operation = ended.operation().operation();
                    knowledge.operationEnded(ended.operation(), ended.outcome());
                    if (operation instanceof Operation.Promote
                            && ended.outcome() instanceof OperationOutcome.Done) {
                        meter.promoted();
                    }
                    own.commands().ended(operation, ended.outcome());
                });
        knowledge.turnBegins();
    }

    private void scheduledRestartIfDue() {
        if (knowledge.settings().pause()) {
            return;
        }
        Optional<String> started =
                knowledge.server().answer().map(answer -> answer.info().postmasterStartTime());
        own.restarts()
                .takeDue(started, clock.wall(), knowledge.settings().timing().loopWait())
                .ifPresent(due ->
                        own.commands()
                                .restart(new OperatorCommand.RestartNow(due.conditions()))
                                .onSuccess(result ->
                                        LOG.atInfo()
                                                .addKeyValue("member", me)
                                                .addKeyValue("outcome", result)
                                                .log("the scheduled restart has ended")));
    }

    public NodePublisher publisher() {
        return publisher;
    }

    /** On any thread. */
    public NodeSnapshot snapshot() {
        return publisher.snapshot();
    }

    /** The snapshot, with a fresh look at the server if it is older than {@code maxAge}. */
    public Future<NodeSnapshot> fresh(Duration maxAge) {
        return publisher.fresh(maxAge);
    }

    /** The last view that the store gave; empty before the first. On any thread. */
    public Optional<ClusterView> lastGoodView() {
        return knowledge.lastGood().map(NodeBoard.LastGood::view);
    }

    public ClusterSettings settings() {
        return knowledge.settings();
    }

    /** How late the loop's thread runs what is due, in nanoseconds; on the loop's context. */
    public void lagged(long nanos) {
        meter.lagged(nanos);
    }

    private void cancelNextTurn() {
        if (nextTurn != null) {
            nextTurn.cancel();
        }
    }
}
