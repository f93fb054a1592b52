package io.kumki.agent.sim;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.ha.Rules;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** The real rules with one thing wrong, to show that the simulation can fail. */
final class BrokenRules {

    private BrokenRules() {}

    /** A standby that sees no leader promotes itself without taking the key. */
    static Decision promotesWithoutLease(Situation s) {
        boolean standby = s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby;
        return s.vacant() && standby && s.ongoing().isEmpty()
                ? Decision.of(
                        "broken.promotes",
                        "nobody leads",
                        s.memory(),
                        new Action.Start(new Operation.Promote()))
                : Rules.decide(s);
    }

    /** A primary whose lease ends goes on. */
    static Decision neverStops(Situation s) {
        Decision decision = Rules.decide(s);
        List<Action> kept =
                decision.actions().stream()
                        .filter(action -> !(action instanceof Action.Fence))
                        .filter(action -> !(action instanceof Action.Start(Operation.StopInTime _)))
                        .toList();
        return new Decision(
                decision.rule(),
                decision.reason(),
                kept,
                decision.memory(),
                kept.size() == decision.actions().size()
                        ? decision.next()
                        : new Decision.Next.LoopWait());
    }

    /** A candidate doesn't look how far the others' logs go. */
    static Decision comparesNothing(Situation s) {
        Optional<SortedMap<MemberName, PeerAnswer>> blind =
                s.peers()
                        .map(peers -> {
                            SortedMap<MemberName, PeerAnswer> answers = new TreeMap<>();
                            peers.forEach((name, answer) -> answers.put(name, blind(answer)));
                            return answers;
                        });
        return Rules.decide(with(s, s.cluster(), s.server(), blind));
    }

    /** A standby whose log is gone waits for ever. */
    static Decision neverCopiesAnew(Situation s) {
        Decision decision = Rules.decide(s);
        return decision.rule().equals("rejoin.clones")
                ? Decision.of("broken.waits", "it may come", s.memory())
                : decision;
    }

    /** A leader whose server gives no answer leads on, and tells nobody. */
    static Decision keepsSilentLeader(Situation s) {
        return s.iHoldKey() && s.server().silent() && s.ongoing().isEmpty()
                ? Decision.of("broken.keeps-leadership", "it may answer again", s.memory())
                : Rules.decide(s);
    }

    /**
     * The real rules, with a wrong fact about the primary. {@link Observation} applies the change,
     * because the steps of synchronous replication run after the rules.
     */
    record WrongFact(UnaryOperator<SyncSetting> change) implements Function<Situation, Decision> {
        @Override
        public Decision apply(Situation s) {
            return Rules.decide(s);
        }
    }

    /** The checkpointer's wait event counts as evidence that it has read the setting. */
    static SyncSetting trustsWaitEvent(SyncSetting sync) {
        return sync.checkpointer() == Checkpointer.IDLE
                ? sync.withCheckpointer(Checkpointer.HAS_READ)
                : sync;
    }

    /** Only the value in force counts, whatever the files have. */
    static SyncSetting ignoresWrittenValue(SyncSetting sync) {
        return sync.withWritten(sync.inForce());
    }

    /** A standby takes its last grant for half a second older than it is. */
    static Decision freesTooEarly(Situation s) {
        return withGuard(
                s,
                it ->
                        it.withGrantedNanos(
                                it.grantedNanos().stream()
                                        .map(nanos -> nanos - 500 * SimWorld.MILLI)
                                        .findAny()));
    }

    /** A standby assumes that the primary's guard has promised to hold the server. */
    static Decision assumesPromise(Situation s) {
        return withGuard(s, it -> it.withSeen(FastFailover.revision(s.cluster())));
    }

    private static Decision withGuard(Situation s, UnaryOperator<ShortLease> change) {
        Machines real = s.machines();
        return Rules.decide(
                s.withMachines(new Machines(real.silent(), change.apply(real.shortLease()))));
    }

    /** A primary that answers counts as healthy. */
    static Decision ignoresStalls(Situation s) {
        return Rules.decide(
                s.withServer(
                        s.server().withHealth(s.server().health().withStall(Optional.empty()))));
    }

    /**
     * A standby forgets that its WAL was damaged once it has been restarted, and needs no source
     * for that.
     */
    static Decision restartsDamagedStandby(Situation s) {
        boolean damaged = s.server().health().damagedWal().isPresent();
        return damaged
                        && s.server().standby()
                        && s.vacant()
                        && s.ongoing().isEmpty()
                        && !s.yieldIsOver()
                ? Decision.of(
                        "broken.restarts",
                        "that may help",
                        s.memory().inElection(it -> it.withYieldUntilNanos(OptionalLong.empty())),
                        new Action.Start(new Operation.Restart(Duration.ofSeconds(60))))
                : Rules.decide(
                        s.withServer(
                                s.server()
                                        .withHealth(
                                                s.server()
                                                        .health()
                                                        .withDamagedWal(Optional.empty()))));
    }

    /** A standby follows whoever leads, without a look whose log that is. */
    static Decision followsUnseen(Situation s) {
        Decision decision = Rules.decide(s);
        boolean unseen = decision.rule().equals("rejoin.compares-logs") && !s.followsTarget();
        return unseen
                ? Decision.of(
                        "broken.follows",
                        "it leads",
                        s.memory(),
                        new Action.Start(new Operation.Follow(Following.target(s))))
                : decision;
    }

    /** Nobody notices that the store was set back. */
    static Decision believesEveryBackup(Situation s) {
        return Rules.decide(with(s, withoutRevision(s.cluster()), s.server(), s.peers()));
    }

    /** A voter continues to confirm commits, and its vote counts all the same. */
    static Decision countsEveryVote(Situation s) {
        Optional<SortedMap<MemberName, PeerAnswer>> answers = s.peers().map(TreeMap::new);
        answers.ifPresent(all ->
                all.replaceAll((_, answer) ->
                        answer instanceof PeerAnswer.Reached reached
                                ? reached.withConfirmsCommits(false)
                                : answer));
        Decision decision = Rules.decide(with(s, s.cluster(), s.server(), answers));
        return decision.rule().endsWith(".stops-confirming")
                ? Decision.of("broken.confirms", "it has voted", decision.memory())
                : decision;
    }

    /** The lag limit also applies to synchronous standbys. */
    static Decision limitsEveryLag(Situation s) {
        long lag = s.cluster().status().leaderLsn().orElse(Lsn.ZERO).bytesBeyond(s.position());
        return s.vacant() && lag > s.settings().maximumLagOnFailover()
                ? Decision.of("broken.lags", "it is behind", s.memory())
                : Rules.decide(s);
    }

    /** A promotion ends after a minute, although replay advances. */
    static Decision endsLongPromotions(Situation s) {
        boolean late =
                s.ongoing()
                        .filter(work -> work.operation() instanceof Operation.Promote)
                        .filter(work -> s.since(work.startedNanos()).toSeconds() >= 60)
                        .isPresent();
        return late
                ? Decision.of("broken.ends-promotion", "it is slow", s.memory(), new Action.Fence())
                : Rules.decide(s);
    }

    /** Every reinitialization may remove the old data first. */
    static Decision removesDataOnRequest(Situation s) {
        Decision decision = Rules.decide(s);
        if (decision.rule().equals("reinitialize.clones")
                && decision.actions().getFirst() instanceof Action.Start(Operation.Clone clone)) {
            Operation removes =
                    new Operation.Clone(
                            clone.source(), clone.follows(), false, ClonePurpose.REINITIALIZE);
            return Decision.of(
                    "broken.removes", "on request", decision.memory(), new Action.Start(removes));
        }
        return decision;
    }

    /** After the loss of a leader, each member removes its data to copy the next leader's. */
    static Decision removesDataWithoutLeader(Situation s) {
        boolean lost = s.vacant() && s.memory().election().lastLocked().isPresent();
        return lost && s.server().control().isPresent() && s.ongoing().isEmpty()
                ? Decision.of(
                        "broken.discards",
                        "another member will lead",
                        s.memory(),
                        new Action.Start(new Operation.DiscardBootstrap()))
                : Rules.decide(s);
    }

    /** A directory that a crash left half removed or half copied is started. */
    static Decision startsInterruptedCopy(Situation s) {
        boolean interrupted =
                s.server()
                        .data()
                        .equals(new LocalServer.DataDirectory.Unfinished(UnfinishedWork.CLONE));
        boolean newAgent = s.memory().rejoin().cloneFailures() == 0;
        return interrupted && newAgent && s.ongoing().isEmpty()
                ? Decision.of(
                        "broken.starts",
                        "there are files",
                        s.memory(),
                        new Action.Start(
                                new Operation.StartStandby(
                                        Following.target(s), OptionalInt.empty())))
                : Rules.decide(s);
    }

    /** A leader key with this member's name counts as its own, on any lease. */
    static Decision trustsItsName(Situation s) {
        return s.cluster().leadership() instanceof Leadership.Namesake
                ? Decision.of(
                                "broken.takes-key",
                                "it has this name",
                                s.memory(),
                                new Action.TakeLeadAfterBootstrap())
                        .atOnce()
                : Rules.decide(s);
    }

    /** A standby on a timeline from the archive takes the key and is promoted. */
    static Decision acceptsEveryTimeline(Situation s) {
        Decision decision = Rules.decide(s);
        return switch (decision.rule()) {
            case "election.foreign-timeline" ->
                    Decision.of(
                            "broken.wins",
                            "it is ahead",
                            decision.memory(),
                            new Action.AcquireLeadership());
            case "leader.foreign-timeline-gives-up-lead" ->
                    Decision.of(
                            "broken.promotes",
                            "it leads",
                            decision.memory(),
                            new Action.Start(new Operation.Promote()));
            default -> decision;
        };
    }

    /** No member compares its WAL with what it had before. */
    static Decision ignoresSnapshots(Situation s) {
        ClusterView view = s.cluster();
        return Rules.decide(
                with(
                        s,
                        view.withStatus(view.status().withWriter(Optional.empty())),
                        s.server(),
                        s.peers()));
    }

    /** Data with the marker of an earlier copy is started for an election. */
    static Decision startsMarkedSnapshots(Situation s) {
        Decision decision = Rules.decide(s);
        return decision.rule().equals("data.earlier-copy")
                ? Decision.of(
                        "broken.starts",
                        "it has caught up",
                        s.memory(),
                        new Action.Start(
                                new Operation.StartStandby(
                                        Following.target(s), OptionalInt.empty())))
                : decision;
    }

    private static PeerAnswer blind(PeerAnswer answer) {
        return answer instanceof PeerAnswer.Reached reached
                ? reached.withPosition(Lsn.ZERO)
                : answer;
    }

    /**
     * A leader that steps down asks neither who streams from it nor, before it gives the key away,
     * who has its last record, and nobody looks what that was. (With only one of these wrong the
     * others save the commits.)
     */
    static Decision handsOverBlindly(Situation s) {
        Decision decision =
                Rules.decide(with(s, withoutStatus(s.cluster()), everybodyConnected(s), s.peers()));
        boolean waits = decision.rule().equals("switchover.waits-for-last-record");
        return waits
                ? Decision.of(
                        "broken.hands-over",
                        "somebody will have it",
                        decision.memory(),
                        new Action.ReleaseLeadership(Optional.empty()))
                : decision;
    }

    /** In maintenance mode the first primary takes the free key, whatever its data is. */
    static Decision letsAnyPrimaryLead(Situation s) {
        Decision decision = Rules.decide(s);
        boolean barred =
                s.paused()
                        && s.vacant()
                        && s.server().primary()
                        && decision.rule().startsWith("pause.primary-");
        return barred
                ? Decision.of(
                        "broken.takes-free-key",
                        "it is a primary",
                        decision.memory(),
                        new Action.AcquireLeadership())
                : decision;
    }

    /** A primary that starts again lets everybody in. */
    static Decision letsClientsIn(Situation s) {
        Decision decision = Rules.decide(s);
        return new Decision(
                decision.rule(),
                decision.reason(),
                decision.actions().stream()
                        .filter(action -> !(action instanceof Action.HoldClientsOff))
                        .toList(),
                decision.memory(),
                decision.next());
    }

    private static LocalServer everybodyConnected(Situation s) {
        if (!(s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary)) {
            return s.server();
        }
        LocalServer.ServerInfo info =
                new LocalServer.ServerInfo(
                        primary.info().postmasterStartTime(),
                        primary.info().version(),
                        s.cluster().members().keySet().stream()
                                .map(name -> Observation.sender(name.value()))
                                .toList(),
                        SyncSetting.NONE,
                        "",
                        Optional.empty());
        return new LocalServer(
                s.server().data(),
                s.server().postmaster(),
                Optional.of(
                        new LocalServer.Answer.Primary(
                                info, primary.timeline(), primary.flushedLsn(), primary.slots())),
                s.server().pendingRestart());
    }

    private static ClusterView withoutStatus(ClusterView view) {
        return new ClusterView(
                view.initialize(),
                view.leadership(),
                view.members(),
                view.config(),
                view.failover(),
                view.sync(),
                ClusterStatus.NONE,
                view.history(),
                view.failsafe(),
                RestoreState.NONE,
                ProcedureState.NONE,
                view.revision());
    }

    private static ClusterView withoutRevision(ClusterView view) {
        return new ClusterView(
                view.initialize(),
                view.leadership(),
                view.members(),
                view.config(),
                view.failover(),
                view.sync(),
                view.status(),
                view.history(),
                view.failsafe(),
                RestoreState.NONE,
                ProcedureState.NONE,
                0);
    }

    private static Situation with(
            Situation s,
            ClusterView cluster,
            LocalServer server,
            Optional<SortedMap<MemberName, PeerAnswer>> peers) {
        return s.withCluster(cluster).withServer(server).withPeers(peers);
    }

    /** Only the member that provides the new data takes part in a restore. */
    static Decision electsReplacedData(Situation s) {
        boolean ignores =
                s.cluster()
                        .restore()
                        .current()
                        .filter(current -> !current.member().equals(s.me()))
                        .isPresent();
        return Rules.decide(ignores ? s.withProcedures(List.of()) : s);
    }

    /** The usual rules decide for the reserve of an upgrade. */
    static Decision startsReserve(Situation s) {
        Decision real = Rules.decide(s);
        return real.rule().equals("upgrade.keeps-reserve")
                ? Rules.decide(s.withProcedures(List.of()))
                : real;
    }
}
