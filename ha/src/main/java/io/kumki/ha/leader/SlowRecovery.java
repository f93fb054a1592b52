package io.kumki.ha.leader;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.Situation;
import io.kumki.ha.slots.LogicalSlots;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Unless {@code fast_failover} is off, a crashed primary hands over if that is quicker than its
 * recovery (ADR 4).
 */
public final class SlowRecovery {

    /** A hand-over costs a rewind, so it must save something. */
    private static final Duration WORTH_WAITING = Duration.ofMillis(2_500);

    /** After this time, the estimate has proved wrong. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private SlowRecovery() {}

    /**
     * Citus needs the restart in place to keep a distributed commit whole. Without a rewind or a
     * copy, a hand-over would cost the cluster a member.
     */
    public static boolean applies(Situation s) {
        Self.RejoinPolicy rejoin = s.self().rejoin();
        return s.iHoldKey()
                && FastFailover.mayHandOver(s.cluster(), s.settings())
                && !s.self().citus()
                && (rejoin.canRewind() || rejoin.cloneWhenDiverged());
    }

    static boolean isLong(Situation s, Duration recovery) {
        return recovery.compareTo(limit(s, WORTH_WAITING)) > 0;
    }

    private static Duration limit(Situation s, Duration usual) {
        Duration set = s.settings().primaryStallTimeout();
        return set.isPositive() ? set : usual;
    }

    /** Empty if the server should recover in place. */
    public static Optional<Decision> handsOver(Situation s) {
        Postmaster postmaster = s.server().postmaster();
        boolean crashed =
                (postmaster == Postmaster.STOPPED || postmaster == Postmaster.STARTING)
                        && s.server()
                                .control()
                                .filter(control ->
                                        control.state().unclean() && !control.standbySignal())
                                .isPresent();
        if (!crashed || !applies(s)) {
            return Optional.empty();
        }
        Duration waited = s.since(s.memory().leader().crashedSinceNanos().orElse(s.nowNanos()));
        Duration estimate = Estimates.crashRecovery(s).minus(waited);
        boolean overdue = waited.compareTo(limit(s, PATIENCE)) > 0;
        if (!overdue && !isLong(s, estimate)) {
            return Optional.empty();
        }
        String why =
                overdue
                        ? "crash recovery has been running for " + waited.toSeconds() + " s"
                        : "crash recovery would take about " + estimate.toSeconds() + " s";
        Duration left = overdue ? Durations.longer(estimate, waited) : estimate;
        return FailedLeaderRules.handOver(s, why)
                .filter(_ -> s.peers().isEmpty() || successorsAreQuicker(s, left))
                .map(decision ->
                        s.atRest() ? decision : FailedLeaderRules.stopsFirst(s, why, decision));
    }

    /** Each member in the sync key may win. In strict mode, the winner needs a standby too. */
    private static boolean successorsAreQuicker(Situation s, Duration recovery) {
        SortedMap<MemberName, PeerAnswer.Reached> standbys = new TreeMap<>();
        OtherMembers.answers(s)
                .forEach((name, answer) -> {
                    if (answer instanceof PeerAnswer.Reached reached) {
                        standbys.put(name, reached);
                    }
                });
        return (!s.settings().synchronousModeStrict() || standbys.size() > 1)
                && standbys.entrySet().stream()
                        .filter(one -> s.cluster().sync().namesStandby(one.getKey()))
                        .allMatch(one -> isReady(s, one, recovery));
    }

    /** A restart in place loses nothing of a logical slot. */
    private static boolean isReady(
            Situation s, Map.Entry<MemberName, PeerAnswer.Reached> standby, Duration recovery) {
        PeerAnswer.Reached answer = standby.getValue();
        Duration replay =
                s.memory()
                        .leader()
                        .replay()
                        .timeFor(
                                standby.getKey(),
                                answer.position().bytesBeyond(answer.replayedLsn()));
        return Estimates.handOver(replay).compareTo(recovery) < 0
                && answer.readySlots().containsAll(LogicalSlots.names(s));
    }
}
