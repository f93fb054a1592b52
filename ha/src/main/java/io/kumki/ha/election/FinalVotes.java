package io.kumki.ha.election;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Makes the votes of a quorum election final.
 *
 * <p>A vote says that the voter has no more WAL than the candidate. If the former primary still
 * runs, the voter could confirm another commit afterwards, which the new leader lacks. So:
 *
 * <ol>
 *   <li>A voter reconnects under a name that no commit waits for ({@link
 *       StandbyTarget#WITHOUT_CONFIRMING}).
 *   <li>Until its server shows that change, it reports that it confirms commits.
 *   <li>A candidate ignores the vote of a member that reports this.
 * </ol>
 *
 * <p>The candidate itself may continue to confirm, because its promotion keeps all that it
 * received. If the former leader answers that its primary is down, and its agent keeps it down,
 * every vote is final.
 */
public final class FinalVotes {

    /** After this time a voter stops confirming although it sees no need: a candidate may. */
    private static final Duration SLOW_ELECTION = Duration.ofSeconds(2);

    private FinalVotes() {}

    /** Whether this standby of a quorum may still confirm commits of the sync key's leader. */
    public static boolean confirmsCommits(Situation s) {
        if (!inQuorum(s)
                || !(s.server().answer().orElse(null)
                        instanceof LocalServer.Answer.Standby standby)) {
            return false;
        }
        // with a leader, or during an operation, its name may come back at any moment
        return standby.confirms() || s.otherLeads() || s.ongoing().isPresent();
    }

    /**
     * Whether this standby's position is the end of its WAL, so that it may vote. A member that was
     * elected may have been promoted since it observed its server.
     */
    public static boolean reportsAllWal(Situation s, LocalServer.Answer.Standby standby) {
        boolean elected = s.lease().leaderUntilNanos().isPresent() && !s.followsRemote();
        boolean demoting = s.ongoing().filter(work -> work.operation().demotes()).isPresent();
        return !standby.receivedLsn().isZero()
                && !elected
                && !demoting
                && !s.couldWrite()
                && s.server().health().damagedWal().isEmpty()
                && EarlierCopy.why(s).isEmpty();
    }

    /** Whether a voter's position covers all that it will ever confirm to the former leader. */
    static boolean isFinal(Situation s, PeerAnswer.Reached voter) {
        return !voter.confirmsCommits() || formerPrimaryIsDown(s);
    }

    /** Replaces a decision to wait in an election, if this member's vote isn't final yet. */
    static Decision whileWaiting(Situation s, Decision decision) {
        boolean primaryAnswers =
                OtherMembers.answers(s).values().stream()
                        .anyMatch(answer ->
                                answer instanceof PeerAnswer.Reached other && other.primary());
        boolean promised = s.settings().failsafeMode() && !s.yieldIsOver();
        boolean needed =
                s.peers().isPresent() && !formerPrimaryIsDown(s)
                        || Election.vacantFor(s).compareTo(SLOW_ELECTION) >= 0;
        return decision.actions().isEmpty()
                        && needed
                        && !primaryAnswers
                        && !promised
                        && s.cluster().sync().namesStandby(s.me())
                ? stopsConfirming(s, "election.stops-confirming", "the leader key is free")
                        .orElse(decision)
                : decision;
    }

    /**
     * A voter that has lost both etcd and its stream can't see an election that needs its vote. In
     * failsafe mode the leader may continue without etcd, and needs the confirmations.
     */
    public static Optional<Decision> withoutEtcd(Situation s) {
        boolean streams =
                s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                        && standby.receiver().isPresent();
        return streams
                        || s.settings().failsafeMode()
                        || !s.onlyStoreSilent()
                        || !s.cluster().sync().active()
                ? Optional.empty()
                : stopsConfirming(
                        s, "store.stops-confirming", s.silence() + ", and no WAL arrives");
    }

    private static Optional<Decision> stopsConfirming(Situation s, String rule, String why) {
        if (!confirmsCommits(s)
                || s.paused()
                || s.ongoing().isPresent()
                || !s.reached(s.memory().election().voteRetryAtNanos())) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                        rule,
                        why + ". This standby stops confirming commits, so that its vote is final",
                        s.memory(),
                        new Action.Start(new Operation.Follow(StandbyTarget.WITHOUT_CONFIRMING))));
    }

    private static boolean inQuorum(Situation s) {
        return !s.followsRemote()
                && (s.synchronousMode() == ClusterSettings.SynchronousMode.QUORUM
                        || s.cluster().sync().syncQuorum() > 0);
    }

    private static boolean formerPrimaryIsDown(Situation s) {
        Map<MemberName, PeerAnswer> answers = OtherMembers.answers(s);
        return switch (s.cluster().sync().leader().map(answers::get).orElse(null)) {
            case PeerAnswer.Reached former -> !former.primary();
            // a leader that is stopping gives up the key only after its last WAL record
            case PeerAnswer.NoPosition(ServerState state, ServerRole role, _) ->
                    staysDown(s)
                            && !mayHaveMissedFreeing(s, role)
                            && (state.is(ServerState.STOPPED)
                                    || state.is(ServerState.STOPPING)
                                            && Requests.askedToStepDown(s).isPresent());
            case PeerAnswer.Unreachable _ -> false;
            case null -> false;
        };
    }

    /**
     * An agent that missed the end of maintenance mode lets an operator start its primary again.
     */
    private static boolean staysDown(Situation s) {
        boolean supervised =
                s.cluster()
                        .sync()
                        .leader()
                        .flatMap(s.cluster()::member)
                        .filter(former -> !former.status().pause())
                        .isPresent();
        return supervised || s.paused() && Requests.askedToStepDown(s).isPresent();
    }

    /**
     * A leader whose key was freed still has its lease, and restarts its primary until it learns
     * that. No key is freed during a switchover.
     */
    private static boolean mayHaveMissedFreeing(Situation s, ServerRole role) {
        return FastFailover.keyMayBeFreed(s.cluster(), s.settings())
                && !s.paused()
                && (Requests.askedToStepDown(s).isEmpty() || role.is(ServerRole.PRIMARY));
    }
}
