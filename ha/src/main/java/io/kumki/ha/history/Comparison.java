package io.kumki.ha.history;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the last comparison of the local WAL with the leader's says, and whether it still counts.
 */
public final class Comparison {

    /**
     * After this many failed comparisons (four minutes), a standby follows without one. Only a
     * reused timeline number makes that wrong, and losing a standby permanently is worse. Waiting
     * costs little, because an unreachable leader can't stream either.
     */
    private static final int COMPARISONS_BEFORE_FOLLOWING = 12;

    private Comparison() {}

    /** The running server's timeline, else that of its last checkpoint. */
    public static int localTimeline(Situation s) {
        return s.timeline() != 0
                ? s.timeline()
                : s.server().control().map(ControlData::timeline).orElse(0);
    }

    /** The newest timeline of a stopped server. Its last checkpoint may be on an earlier one. */
    public static int newestTimeline(Situation s) {
        return s.server()
                .control()
                .map(control -> Math.max(control.timeline(), control.minRecoveryEndTimeline()))
                .orElse(0);
    }

    /** The last comparison, if it was with this leader on this timeline. */
    public static Optional<Divergence> verdict(Situation s) {
        Rejoin rejoin = s.memory().rejoin();
        Rejoin.VerdictLeader now =
                s.followsRemote()
                        ? new Rejoin.VerdictLeader(
                                Optional.empty(), 0, StandbyClusterData.address(s).orElse(""))
                        : new Rejoin.VerdictLeader(s.cluster().leader(), leaderTimeline(s));
        boolean current = rejoin.verdictLeader().equals(Optional.of(now));
        return current ? rejoin.verdict() : Optional.empty();
    }

    /** Whether the last comparison found the local WAL to be a prefix of this leader's. */
    public static boolean fits(Situation s) {
        return verdict(s).filter(Comparison::isMatch).isPresent();
    }

    public static boolean isMatch(Divergence verdict) {
        return verdict instanceof Divergence.None || verdict instanceof Divergence.Stranded;
    }

    public static boolean diverged(Situation s) {
        return verdict(s).filter(Divergence.Diverged.class::isInstance).isPresent();
    }

    /** 0 for a remote's. */
    public static int leaderTimeline(Situation s) {
        return s.followsRemote()
                ? 0
                : s.cluster().leaderMember().map(member -> member.wal().timeline()).orElse(0);
    }

    /** The pause after the last comparison counts for the same leader only. */
    public static boolean mayCompare(Situation s) {
        Rejoin rejoin = s.memory().rejoin();
        boolean another = verdict(s).isEmpty() && !s.followsRemote();
        return s.reached(rejoin.retryAtNanos()) && (another || s.reached(rejoin.compareAtNanos()));
    }

    /** Failed comparisons with a former leader must not delay following the next one. */
    public static Rejoin withoutStalePause(Situation s, Rejoin rejoin) {
        boolean failed = rejoin.verdict().orElse(null) instanceof Divergence.Unknown;
        Optional<MemberName> compared =
                rejoin.verdictLeader().flatMap(Rejoin.VerdictLeader::leader);
        boolean former =
                compared.isPresent() && !s.etcdSilent() && !compared.equals(s.cluster().leader());
        return failed && former
                ? rejoin.withoutVerdict().withRetryAtNanos(OptionalLong.empty())
                : rejoin;
    }

    /** Whether comparisons keep failing, and nothing suggests that the WAL has diverged. */
    public static boolean cantBeCompared(Situation s) {
        boolean leaderAnswers = s.followsRemote() || leaderTimeline(s) > 0;
        int own = s.timeline() != 0 ? s.timeline() : newestTimeline(s);
        return verdict(s).orElse(null) instanceof Divergence.Unknown unknown
                && (unknown.refused()
                        || unknown.times() >= COMPARISONS_BEFORE_FOLLOWING && leaderAnswers)
                && !WalOrigin.suspected(s, own);
    }

    /** For messages: why a server follows that wasn't compared. */
    public static String uncompared(Situation s) {
        return cantBeCompared(s) ? verdict(s).map(Comparison::whyUnknown).orElse("") : "";
    }

    public static String whyUnknown(Divergence verdict) {
        return verdict instanceof Divergence.Unknown(String why, int times, _)
                ? (times == 1
                                ? "; the comparison of the WAL failed: "
                                : "; " + times + " comparisons of the WAL failed, the last with: ")
                        + why
                : "";
    }
}
