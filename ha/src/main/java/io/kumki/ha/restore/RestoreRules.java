package io.kumki.ha.restore;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.Interlocks;
import io.kumki.ha.procedure.ProcedureRules;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the loop does while a restore concerns this member. Replaced data is never started, elected
 * or rewound.
 */
public record RestoreRules(RestoreFacts facts) implements Procedure {

    private static final Names NAMES =
            new Names("restore", "restore.waits", "restore.refuses-command");

    /** A stop that takes longer is forced. The kept data then recovers from its WAL. */
    private static final Duration STOP_LIMIT = Duration.ofMinutes(2);

    private static final Duration START_LIMIT = Duration.ofMinutes(1);

    @Override
    public Names names() {
        return NAMES;
    }

    @Override
    public Optional<Decision> step(Situation s) {
        if (facts.jobs().running().filter(task -> task.job().movesData()).isPresent()) {
            return Optional.of(
                    Decision.of(
                                    "restore.exchanges-data",
                                    "the data directory is being exchanged",
                                    Interlocks.forOtherData(s.memory()))
                            .after(ProcedureRules.SOON));
        }
        return s.cluster()
                .restore()
                .requestIn(Phase.STOPPING)
                .map(request -> stopsPrimary(s, request))
                .or(() -> facts.binding(s).flatMap(wanted -> reaches(s, wanted)));
    }

    private Optional<Decision> reaches(Situation s, Generation wanted) {
        if (facts.disk().isEmpty() && (!s.iHoldKey() || wanted.stage() == Stage.SWITCHING)) {
            return Optional.of(waits(s, "the generation of the data directory can't be read"));
        }
        if (facts.outdated(s, wanted)) {
            return Optional.of(retires(s, wanted));
        }
        if (wanted.stage() == Stage.KEPT && Interlocks.holdsKeyWithoutElection(s)) {
            return Optional.of(
                    does(
                            s,
                            "restore.releases-leader-key",
                            "this member may have taken the leader key for an undo that was dropped, so an election follows",
                            new Action.ReleaseLeadership(Optional.empty())));
        }
        boolean starts =
                leadsFirst(s, wanted)
                        && s.atRest()
                        && s.server()
                                .control()
                                .filter(control -> !control.standbySignal())
                                .isPresent();
        return starts ? Optional.of(startsPrimary(s)) : Optional.empty();
    }

    @Override
    public Optional<String> barsBootstrap(Situation s) {
        return facts.disk()
                .filter(Disk::keepsAny)
                .map(_ ->
                        "a restore has kept data in DATA_DIR"
                                + Disk.SUFFIX
                                + ", so no empty cluster is created; move that data back or delete it");
    }

    /** A replica method may read the repository, whose newest backup has the replaced data. */
    @Override
    public Optional<String> barsReplicaMethods(Situation s) {
        boolean keeps = facts.disk().filter(Disk::keepsAny).isPresent();
        return facts.binding(s)
                .filter(current -> keeps || current.stage() != Stage.CONFIRMED)
                .map(_ -> "after a restore, only a leader can provide the data");
    }

    static boolean leadsFirst(Situation s, Generation wanted) {
        return wanted.stage() == Stage.SWITCHING && wanted.member().equals(s.me());
    }

    /** Standbys keep running, so that their kept data gets the last commits. */
    private static Decision stopsPrimary(Situation s, Request request) {
        boolean chosen = request.member().equals(s.me());
        if (!s.atRest() && (s.iHoldKey() || s.couldWrite())) {
            return stops(s);
        }
        if (s.iHoldKey() && !chosen) {
            return releases(s);
        }
        return chosen && request.undoes() && s.vacant()
                ? acquires(Interlocks.notElected(s))
                : waits(s, "the primary is being stopped");
    }

    private Decision retires(Situation s, Generation wanted) {
        if (!s.atRest()) {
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
                .after(ProcedureRules.SOON);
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
                                member.status()
                                        .state()
                                        .is(ServerState.RUNNING, ServerState.STARTING))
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
        Action action = Interlocks.stop(s, Optional.of(STOP_LIMIT));
        return does(
                s, "restore.stops-server", "a restore or undo replaces this server's data", action);
    }

    /**
     * The request may still be cancelled, and then the next leader needs this server's last
     * commits.
     */
    private static Decision releases(Situation s) {
        return does(
                s,
                "restore.releases-leader-key",
                "another member has the new data",
                new Action.ReleaseLeadership(s.server().shutdownCheckpoint()));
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

    private static Decision waits(Situation s, String reason) {
        return ProcedureRules.waits(s, NAMES, reason);
    }

    private static Decision does(Situation s, String rule, String reason, Action... actions) {
        return Decision.of(rule, reason, s.memory(), actions).after(ProcedureRules.SOON);
    }
}
