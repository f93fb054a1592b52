package io.kumki.agent.node;

import io.kumki.agent.lease.GuardDuty;
import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Upkeep;
import io.kumki.ha.fencing.FencingRules;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.FastFailoverRules;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One pass of the loop: look, decide, act, publish.
 *
 * <ol>
 *   <li>Handle an expired lease first, before any queued event or remote call.
 *   <li>Read etcd and observe the server, in parallel.
 *   <li>Renew the lease if this member holds the leader key.
 *   <li>Decide. If the rules need other members' answers, ask them and decide again.
 *   <li>Perform the actions in order until one fails. Of a failed decision, only the observations
 *       are remembered.
 *   <li>Do the upkeep, and publish.
 * </ol>
 */
final class Turn {

    /**
     * Members that don't answer within this count as unreachable. It is short because there is no
     * leader.
     */
    private static final Duration ELECTION_ASK_LIMIT = Duration.ofSeconds(1);

    /** While there is a leader, a slow answer is better than none. */
    private static final Duration ASK_LIMIT = Duration.ofSeconds(2);

    /** For a member whose machine is known to accept no connections. */
    private static final Duration SILENT_ASK_LIMIT = Duration.ofMillis(50);

    /** The state that a turn shares with its loop. */
    record Shared(
            Commitments own,
            Knowledge knowledge,
            ServerLook look,
            NodePublisher publisher,
            LoopMeter meter,
            QuietView quiet,
            LoopRequests requests) {}

    /**
     * What a turn asks of its loop.
     *
     * @param wake starts a turn, with a fresh read of etcd
     * @param turnAgain starts the next turn as soon as this one ends
     * @param routeClients shows a new primary to the work that leads clients to it
     */
    record Signals(
            Runnable wake,
            Runnable turnAgain,
            Runnable tellGuards,
            Runnable setLeaseAlarm,
            Runnable routeClients) {}

    private final LoopParts parts;
    private final LoopClock clock;
    private final Commitments own;
    private final Knowledge knowledge;
    private final ServerLook look;
    private final NodePublisher publisher;
    private final LoopMeter meter;
    private final QuietView quiet;
    private final LoopRequests requests;
    private final StoreExchange etcd;
    private final ActionPerformer performer;
    private final Signals loop;
    private boolean justPromoted;

    Turn(MemberName me, LoopParts parts, Shared shared, Signals loop) {
        this.parts = parts;
        this.clock = parts.clock();
        this.own = shared.own();
        this.knowledge = shared.knowledge();
        this.look = shared.look();
        this.publisher = shared.publisher();
        this.meter = shared.meter();
        this.quiet = shared.quiet();
        this.requests = shared.requests();
        this.etcd = new StoreExchange(me, parts, knowledge, own, meter);
        this.performer = new ActionPerformer(me, parts, own, knowledge, loop.wake());
        this.loop = loop;
    }

    /** Completes with the time of the next turn. */
    Future<Decision.Next> run() {
        takeResults();
        Situation s = knowledge.now();
        GuardDuty.tell(parts.guard(), s);
        if (!s.leaseRanOut() || s.paused() || FencingRules.fencing(s)) {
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
                            loop.tellGuards().run(); // the renewal may outlast their deadline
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
            loop.turnAgain().run();
        }
        loop.setLeaseAlarm().run();
    }

    private Future<Decision.Next> decideAndAct() {
        requests.beforeRules(clock.wall());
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
        if (s.vacant()) {
            // a successor may take writes before the answers arrive, so /primary must fail now
            publisher.publish();
        }
        return ask(s, questions)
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
                    knowledge.remember(complete ? decision.memory() : MemoryUpdate.refresh(s));
                    String leader = knowledge.view().leader().map(MemberName::value).orElse("");
                    publisher.note(s, decision, outcome, leader);
                    publisher.publish();
                    if (justPromoted) {
                        justPromoted = false;
                        loop.routeClients().run(); // the upkeep takes several round trips to etcd
                    }
                    if (!QuietView.isIdle(decision)) {
                        quiet.disturbed();
                    }
                    boolean silent = outcome instanceof ActionPerformer.Outcome.StoreSilent;
                    Decision.Next next =
                            complete
                                    ? sooner(decision.next(), requests.again(s))
                                    : new Decision.Next.After(TurnPace.BREATH);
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
                loop.setLeaseAlarm().run();
            }
            case Action.TakeLeadAfterBootstrap(), Action.AskFailsafe _ ->
                    loop.setLeaseAlarm().run();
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
        if (s.settings().fastFailover() && TimelineCheck.hasArchive(s)) {
            watchArchive(s);
        }
        Upkeep.Plan plan = Upkeep.plan(s, own.restarts().waiting());
        knowledge.remember(plan.memory());
        quiet.turnDid(plan.actions());
        return performer.keepUp(s, plan.actions()).map(plan.again());
    }

    private void watchArchive(Situation s) {
        if (FastFailoverRules.confirmedSilent(s).isPresent()) {
            parts.server().doubtArchive();
        } else if (s.otherLeads()
                && s.ongoing().isEmpty()
                && TimelineCheck.mayIgnoreLater(s, s.timeline())) {
            parts.server().watchArchive(s.timeline());
        }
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
                        justPromoted = true;
                    }
                    own.commands().ended(operation, ended.outcome());
                });
        knowledge.turnBegins();
    }

    /** Stops the server in time, although the running turn waits for something. */
    void stopIfLeaseEnds() {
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
    }

    private Future<SortedMap<MemberName, PeerAnswer>> ask(Situation s, List<Member> members) {
        Duration usual = s.vacant() ? ELECTION_ASK_LIMIT : ASK_LIMIT;
        if (s.iHoldKey() && s.couldWrite()) {
            // a member that doesn't answer must not cost a short lease its next renewal
            Duration spare = s.leaseLeft().minus(s.stopMargin()).dividedBy(2);
            usual =
                    Durations.shorter(
                            usual, Durations.longer(spare, ELECTION_ASK_LIMIT.dividedBy(4)));
        }
        // without the option, the lease has taken far longer already
        Duration ofSilent =
                s.settings().fastFailover() ? SILENT_ASK_LIMIT : ELECTION_ASK_LIMIT.dividedBy(4);
        SortedMap<Duration, List<Member>> byLimit = new TreeMap<>();
        for (Member member : members) {
            Duration limit = s.machines().silent().contains(member.name()) ? ofSilent : usual;
            byLimit.computeIfAbsent(limit, _ -> new ArrayList<>()).add(member);
        }
        SortedMap<MemberName, PeerAnswer> answers = new TreeMap<>();
        List<Future<?>> asked = new ArrayList<>();
        byLimit.forEach((limit, group) ->
                asked.add(
                        parts.peers()
                                .ask(group, limit)
                                .andThen(part -> answers.putAll(part.result()))));
        return Future.all(asked).map(answers);
    }
}
