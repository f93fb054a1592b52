package io.kumki.agent.features.changes;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.LeaderChanges.Phase;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.election.ResumeRules;
import io.kumki.ha.model.DamagedWal;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Situation;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The facts at the moment when this member took the leader key, and what they mean for an operator.
 *
 * @param former the last term that this member saw
 * @param leaseRanOut whether the former leader's member key vanished together with the leader key
 */
record LeaderTakeover(Situation election, Optional<Leadership.Held> former, boolean leaseRanOut) {

    /** False if a leader only took its own key back, without a promotion. */
    boolean changesLeader() {
        return promotes()
                || former.filter(term -> !term.holder().equals(election.me())).isPresent();
    }

    /**
     * @param leading the first situation in which the server has the leader's role
     */
    LeaderChanges.Entry entry(Situation leading, LeaderChanges stored) {
        Optional<LeaderChanges.Resignation> resignation =
                stored.resignation().filter(this::endedFormerTerm);
        Optional<LeaderChanges.Resignation> unseen =
                stored.resignation().filter(this::precededThisAgent);
        return new LeaderChanges.Entry(
                leading.wallClock().truncatedTo(ChronoUnit.MILLIS),
                promotes() ? leading.timeline() : 0,
                former.map(Leadership.Held::holder)
                        .or(() -> unseen.map(LeaderChanges.Resignation::member)),
                election.me(),
                reason(resignation.or(() -> unseen)),
                request().flatMap(FailoverRequest::requestedBy),
                loss(resignation.flatMap(LeaderChanges.Resignation::lastLsn)),
                phases(resignation, leading));
    }

    Succession succession() {
        int timeline = election.timeline();
        if (undoesUpgrade()
                || election.server().health().damagedWal().isPresent()
                || timeline < election.cluster().history().clusterTimeline()) {
            return Succession.UNKNOWN;
        }
        Lsn end = election.position();
        boolean wroteLast =
                election.cluster()
                        .status()
                        .writer()
                        .map(writer ->
                                writer.name().equals(election.me())
                                        && writer.timeline() == timeline)
                        .orElse(
                                election.server()
                                        .control()
                                        .filter(ControlData::demoted)
                                        .isPresent());
        return new Succession(
                wroteLast && end.compareTo(published()) >= 0,
                synchronous(),
                Optional.of(new Succession.Tail(timeline, published(), end, !leaseRanOut))
                        .filter(_ -> !published().isZero() && end.compareTo(published()) > 0));
    }

    private List<Phase> phases(Optional<LeaderChanges.Resignation> resignation, Situation leading) {
        List<Phase> phases =
                new ArrayList<>(
                        resignation.map(LeaderChanges.Resignation::phases).orElse(List.of()));
        if (!phases.isEmpty()) {
            long elected = election.nowNanos();
            long vacant =
                    election.memory()
                            .election()
                            .vacancy()
                            .map(ElectionMemory.Vacancy::sinceNanos)
                            .orElse(elected);
            phases.add(Phase.between("election", vacant, elected));
            phases.add(Phase.between("promotion", elected, leading.nowNanos()));
        }
        return phases;
    }

    private boolean promotes() {
        return election.server().standby() && election.settings().standbyCluster().isEmpty();
    }

    /** WAL beyond the resignation shows a later leader that this member never saw. */
    private boolean endedFormerTerm(LeaderChanges.Resignation resignation) {
        return former.filter(term ->
                        term.createRevision() == resignation.term()
                                && term.holder().equals(resignation.member()))
                        .isPresent()
                && resignation.lastLsn().filter(last -> published().compareTo(last) > 0).isEmpty();
    }

    /**
     * Such a resignation names the last known leader, but can't rule out a later one that published
     * nothing.
     */
    private boolean precededThisAgent(LeaderChanges.Resignation resignation) {
        return former.isEmpty() && resignation.lastLsn().equals(Optional.of(published()));
    }

    private Lsn published() {
        return election.cluster().status().leaderLsn().orElse(Lsn.ZERO);
    }

    /** A switchover needs a leader that steps down, so it doesn't explain a lease that ran out. */
    private Optional<FailoverRequest> request() {
        // the former leader's clock may be a little ahead
        Instant latest = election.wallClock().plus(election.settings().timing().loopWait());
        return Optional.of(election.cluster().failover())
                .filter(FailoverRequest::present)
                .filter(request -> request.candidate().map(election.me()::equals).orElse(true))
                .filter(request -> request.leader().isEmpty() || !leaseRanOut)
                .filter(request -> request.isDueBefore(latest));
    }

    private String reason(Optional<LeaderChanges.Resignation> resignation) {
        if (undoesUpgrade()) {
            return ProcedureKind.UPGRADE_UNDO.title();
        }
        Optional<FailoverRequest> request = request();
        if (request.isPresent()) {
            return (request.get().scheduledAt().isPresent() ? "scheduled " : "")
                    + request.get().actionName();
        }
        if (resignation.isPresent()) {
            return resignation.get().member()
                    + " stepped down ("
                    + resignation.get().reason()
                    + ")";
        }
        if (adopts()) {
            return "the cluster began with this existing server";
        }
        if (former.isEmpty()) {
            return "the cluster had no leader when the agent of " + election.me() + " started";
        }
        MemberName from = former.get().holder();
        if (!leaseRanOut
                && election.settings().fastFailover()
                && election.machines().silent().contains(from)) {
            return "the machine of "
                    + from
                    + " was silent, so the standbys freed its leader key (fast_failover)";
        }

        return leaseRanOut
                ? "the lease of "
                        + from
                        + " ran out (ttl "
                        + election.settings().timing().ttl().toSeconds()
                        + " s)"
                : "the leader key of " + from + " was released or deleted";
    }

    private boolean adopts() {
        return former.isEmpty() && ResumeRules.isAdopted(election);
    }

    private boolean undoesUpgrade() {
        return election.cluster()
                .procedures()
                .of(ProcedureKind.UPGRADE_UNDO)
                .filter(run -> run.phase() == ProcedureRun.Phase.COMMITTED)
                .isPresent();
    }

    private String loss(Optional<Lsn> endOfWal) {
        if (undoesUpgrade()) {
            return "all commits since the upgrade were lost";
        }
        if (election.settings().standbyCluster().isPresent()) {
            return "a standby cluster has no commits of its own to lose";
        }
        Optional<DamagedWal> damage = election.server().health().damagedWal();
        if (damage.isPresent()) {
            return "the commits from "
                    + damage.get().damagedLsn()
                    + " to "
                    + damage.get().receivedLsn()
                    + " were lost, because the WAL of "
                    + election.me()
                    + " was damaged";
        }
        int timeline = election.timeline();
        boolean oldTimeline =
                timeline > 0 && timeline < election.cluster().history().clusterTimeline();
        long missingBytes = endOfWal.orElseGet(this::published).bytesBeyond(election.position());
        if (endOfWal.isPresent() && missingBytes <= 0 && !oldTimeline) {
            return "nothing was lost";
        }
        Optional<String> lacked =
                missingBytes > 0 && !election.position().isZero()
                        ? Optional.of(
                                election.me()
                                        + " lacked at least "
                                        + missingBytes
                                        + " bytes of WAL")
                        : Optional.empty();
        if (synchronous()) {
            return "no synchronous commit was lost"
                    + lacked.map(text -> ", but " + text).orElse("");
        }
        if (oldTimeline) {
            return election.me()
                    + " was still on timeline "
                    + timeline
                    + ", so commits may be lost";
        }
        if (lacked.isPresent()) {
            return lacked.get();
        }
        return adopts() || former.filter(term -> term.holder().equals(election.me())).isPresent()
                ? "it continued with its own data"
                : "no WAL is known to be missing, but the last commits may be lost";
    }

    /** In quorum mode only the votes prove it, and a manual failover skips them. */
    private boolean synchronous() {
        SyncState sync = election.cluster().sync();
        boolean manual = request().filter(request -> request.leader().isEmpty()).isPresent();
        return election.settings().synchronousMode() != ClusterSettings.SynchronousMode.OFF
                && sync.namesStandby(election.me())
                && (sync.syncQuorum() == 0 || !manual)
                && sync.leader().equals(former.map(Leadership.Held::holder).or(sync::leader));
    }
}
