package io.kumki.agent.restore;

import io.kumki.agent.ha.Interlocks;
import io.kumki.agent.ha.Rules;
import io.kumki.agent.ha.model.Action;
import io.kumki.agent.ha.model.CommandRefusal;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Operation;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.restore.RestoreFacts.Disk;
import io.kumki.agent.restore.RestoreFacts.Job;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * What the loop does while a restore concerns this member. At all other times {@link Rules}
 * decides. Replaced data is never started, elected or rewound. Pure.
 */
public final class RestoreRules {

    private static final Duration SOON = Duration.ofMillis(500);

    /** A stop that takes longer is forced. The kept data then recovers from its WAL. */
    private static final Duration STOP_LIMIT = Duration.ofMinutes(2);

    private static final Duration START_LIMIT = Duration.ofMinutes(1);

    private RestoreRules() {}

    public static Decision decide(Situation raw, RestoreFacts facts) {
        Optional<Request> stopping = raw.cluster().restore().requestIn(Phase.STOPPING);
        Optional<Generation> current = facts.binding(raw);
        if (facts.running().filter(task -> task.job().movesData()).isPresent()) {
            return protect(
                    raw,
                    s ->
                            Decision.of(
                                            "restore.exchanges-data",
                                            "the data directory is being exchanged",
                                            Interlocks.forOtherData(s.memory()))
                                    .after(SOON));
        }
        if (stopping.isPresent()) {
            return protect(raw, s -> stopsPrimary(s, stopping.get()));
        }
        if (current.isEmpty()) {
            Decision usual = Rules.decide(raw);
            return facts.disk().filter(Disk::keepsAny).isPresent()
                            && usual.actions().contains(new Action.BeginBootstrap())
                    ? protect(
                            raw,
                            s ->
                                    waits(
                                            s,
                                            "a restore has kept data in DATA_DIR"
                                                    + DataShelf.SUFFIX
                                                    + ", so no empty cluster is created; move that data back or delete it"))
                    : usual;
        }
        Generation wanted = current.get();
        if (facts.disk().isEmpty() && (!raw.iHoldKey() || wanted.stage() == Stage.SWITCHING)) {
            return protect(
                    raw, s -> waits(s, "the generation of the data directory can't be read"));
        }
        if (facts.outdated(raw, wanted)) {
            return protect(raw, s -> retires(s, facts, wanted));
        }
        if (leadsFirst(raw, wanted)
                && RestoreFacts.atRest(raw)
                && raw.server().control().filter(control -> !control.standbySignal()).isPresent()) {
            return protect(raw, RestoreRules::startsPrimary);
        }
        boolean recent =
                wanted.stage() != Stage.CONFIRMED
                        || facts.disk().filter(Disk::keepsAny).isPresent();
        return recent ? withoutReplicaMethods(raw) : Rules.decide(raw);
    }

    static boolean leadsFirst(Situation s, Generation wanted) {
        return wanted.stage() == Stage.SWITCHING && wanted.member().equals(s.me());
    }

    private static Decision protect(Situation raw, Function<Situation, Decision> step) {
        Situation s = Interlocks.refreshed(raw);
        Optional<Decision> protection = Interlocks.protection(s);
        if (protection.isPresent()) {
            return protection.get();
        }
        if (s.command().isPresent()) {
            return does(
                    s,
                    "restore.refuses-command",
                    "a restore is in progress",
                    new Action.RefuseCommand(new CommandRefusal.Busy("restore")));
        }
        if (s.etcdSilent()) {
            return waits(s, "etcd doesn't answer");
        }
        return s.paused()
                ? waits(s, "maintenance mode: the restore continues after kumkictl resume")
                : step.apply(s);
    }

    /** Standbys keep running, so that their kept data gets the last commits. */
    private static Decision stopsPrimary(Situation s, Request request) {
        boolean chosen = request.member().equals(s.me());
        if (!RestoreFacts.atRest(s) && (s.iHoldKey() || s.couldWrite())) {
            return stops(s);
        }
        if (s.iHoldKey() && !chosen) {
            return releases(s);
        }
        return chosen && request.undoes() && s.vacant()
                ? acquires(s)
                : waits(s, "the primary is being stopped");
    }

    private static Decision retires(Situation s, RestoreFacts facts, Generation wanted) {
        if (!RestoreFacts.atRest(s)) {
            return stops(s);
        }
        if (s.iHoldKey() && !leadsFirst(s, wanted)) {
            return releases(s);
        }
        String reason =
                facts.failure(leadsFirst(s, wanted) ? Job.INSTALL : Job.FOLLOW, wanted.number())
                        .orElse(
                                leadsFirst(s, wanted)
                                        ? "this member installs the new data as soon as its volume is mounted"
                                        : "a restore or undo has replaced this member's data; it waits for a leader with the new data");
        return Decision.of(
                        "restore.holds-replaced-data", reason, Interlocks.forOtherData(s.memory()))
                .after(SOON);
    }

    private static Decision startsPrimary(Situation s) {
        if (!s.iHoldKey()) {
            return s.vacant() ? acquires(s) : waits(s, "the leader key isn't free yet");
        }
        // a standby that is still running could follow the new timeline, and change its kept data
        Optional<String> obstacle =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .filter(member ->
                                List.of("running", "starting").contains(member.status().state()))
                        .map(member -> "the server of " + member.name() + " hasn't stopped yet")
                        .findFirst()
                        .or(s.self()::unguarded);
        if (obstacle.isPresent() || !s.reached(s.memory().rejoin().retryAtNanos())) {
            return waits(s, obstacle.orElse("the last start failed"));
        }
        List<Action> actions = new ArrayList<>(Interlocks.takeSyncKey(s));
        actions.add(new Action.Start(new Operation.StartPrimary(START_LIMIT)));
        return does(
                s,
                "restore.starts-primary",
                "the new data is in place",
                actions.toArray(Action[]::new));
    }

    private static Decision stops(Situation s) {
        if (s.ongoing().filter(ongoing -> ongoing.operation().demotes()).isPresent()) {
            return waits(s, "the server is stopping");
        }
        Action action;
        if (s.couldWrite() && !s.iHoldKey()) {
            action = new Action.Fence();
        } else if (s.ongoing().isPresent()) {
            action = new Action.CancelOperation();
        } else {
            action = new Action.Start(new Operation.StepDown(Optional.of(STOP_LIMIT)));
        }
        return does(
                s, "restore.stops-server", "a restore or undo replaces this server's data", action);
    }

    private static Decision releases(Situation s) {
        return does(
                s,
                "restore.releases-leader-key",
                "another member has the new data",
                new Action.ReleaseLeadership(Optional.empty()));
    }

    private static Decision acquires(Situation s) {
        List<Member> others = Interlocks.toAsk(s);
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return does(
                    s,
                    "restore.asks-members",
                    "the leader key is free",
                    new Action.AskMembers(others));
        }
        return Interlocks.barsLeadership(s)
                .map(why -> waits(s, why))
                .orElseGet(() ->
                        does(
                                        s,
                                        "restore.takes-leader-key",
                                        "this member has the new data",
                                        new Action.AcquireLeadership())
                                .atOnce());
    }

    /** A replica method may read the repository, whose newest backup has the replaced data. */
    private static Decision withoutReplicaMethods(Situation raw) {
        Decision decision = Rules.decide(raw);
        if (decision.actions().stream()
                .anyMatch(action ->
                        action instanceof Action.Start(Operation.Clone clone)
                                && clone.source().isEmpty())) {
            return protect(
                    raw, s -> waits(s, "after a restore, only a leader can provide the data"));
        }
        List<Action> actions =
                decision.actions().stream()
                        .map(action ->
                                action instanceof Action.Start(Operation.Clone clone)
                                        ? new Action.Start(
                                                new Operation.Clone(
                                                        clone.source(),
                                                        clone.follows(),
                                                        true,
                                                        clone.purpose()))
                                        : action)
                        .toList();
        return new Decision(
                decision.rule(),
                decision.reason(),
                actions,
                decision.memory(),
                decision.next(),
                decision.severity());
    }

    private static Decision waits(Situation s, String reason) {
        return does(s, "restore.waits", reason);
    }

    private static Decision does(Situation s, String rule, String reason, Action... actions) {
        return Decision.of(rule, reason, s.memory(), actions).after(SOON);
    }
}
