package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of rejoining as a standby.
 *
 * @param verdict the last comparison with a leader's WAL
 * @param verdictLeader the leader and timeline of that comparison
 * @param rewindFailures rewinds after which nothing streamed; a failed one counts as {@code
 *     RejoinRules.REWIND_TRIES}
 * @param rewindAgainAtNanos when a rewind that failed may be repeated
 * @param rewound a rewind succeeded and the server wasn't started since
 * @param singleUserTried crash recovery in single-user mode was tried since the last start
 * @param cloneFailures failed clones in a row
 * @param failedStarts failed starts in a row
 * @param restartTried a restart was tried because nothing streamed
 * @param retryAtNanos the earliest time to repeat the failed step
 * @param compareAtNanos the earliest time for the next comparison
 * @param stalledSinceNanos when streaming and replay stopped although there is a leader
 * @param replayedLast the replay position of the last observation
 * @param timelineLast the timeline of the last observation; 0 if unknown
 * @param failedAtNanos when the last start failed
 * @param weighedWith the leader and timeline for which a copy was weighed against a rewind
 * @param copyIsQuicker the result of that, until the copy has been tried
 */
@RecordBuilder
public record Rejoin(
        Optional<Divergence> verdict,
        Optional<VerdictLeader> verdictLeader,
        int rewindFailures,
        OptionalLong rewindAgainAtNanos,
        boolean rewound,
        boolean singleUserTried,
        int cloneFailures,
        int failedStarts,
        boolean restartTried,
        OptionalLong retryAtNanos,
        OptionalLong compareAtNanos,
        OptionalLong stalledSinceNanos,
        Lsn replayedLast,
        int timelineLast,
        OptionalLong failedAtNanos,
        Optional<VerdictLeader> weighedWith,
        boolean copyIsQuicker)
        implements RejoinBuilder.With {

    public static final Rejoin FRESH =
            new Rejoin(
                    Optional.empty(),
                    Optional.empty(),
                    0,
                    OptionalLong.empty(),
                    false,
                    false,
                    0,
                    0,
                    false,
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    Lsn.ZERO,
                    0,
                    OptionalLong.empty(),
                    Optional.empty(),
                    false);

    /**
     * @param remote of a standby cluster, {@code HOST:PORT}; else empty
     */
    public record VerdictLeader(Optional<MemberName> leader, int timeline, String remote) {

        /** A member of this cluster. */
        public VerdictLeader(Optional<MemberName> leader, int timeline) {
            this(leader, timeline, "");
        }
    }

    public Rejoin withVerdict(Divergence divergence, VerdictLeader leader) {
        return withVerdict(Optional.of(divergence)).withVerdictLeader(Optional.of(leader));
    }

    public Rejoin withoutVerdict() {
        return withVerdict(Optional.empty()).withVerdictLeader(Optional.empty());
    }

    public Rejoin withRewind(int failures, boolean succeeded, OptionalLong retryAt) {
        return withVerdict(succeeded ? Optional.empty() : verdict)
                .withVerdictLeader(succeeded ? Optional.empty() : verdictLeader)
                .withRewindFailures(failures)
                .withRewindAgainAtNanos(OptionalLong.empty())
                .withRewound(succeeded)
                .withCloneFailures(succeeded ? 0 : cloneFailures)
                .withFailedStarts(succeeded ? 0 : failedStarts)
                .withRetryAtNanos(retryAt);
    }

    /** The server gets a new start meanwhile, and may need another crash recovery after that. */
    public Rejoin repeatingRewindAt(long atNanos) {
        return withRewindAgainAtNanos(OptionalLong.of(atNanos))
                .withFailedStarts(0)
                .withSingleUserTried(false);
    }

    public Rejoin withSingleUserTried() {
        return withSingleUserTried(true);
    }

    public Rejoin withClone(int failures, OptionalLong retryAt) {
        return withVerdict(Optional.empty())
                .withVerdictLeader(Optional.empty())
                .withRewindFailures(0)
                .withRewindAgainAtNanos(OptionalLong.empty())
                .withRewound(failures == 0)
                .withFailedStarts(failures == 0 ? 0 : failedStarts)
                .withSingleUserTried(false)
                .withCloneFailures(failures)
                .withCopyIsQuicker(false)
                .withRestartTried(false)
                .withRetryAtNanos(retryAt)
                .withStalledSinceNanos(OptionalLong.empty());
    }

    public Rejoin withStart(int failures, OptionalLong retryAt) {
        return withRewound(failures == 0 ? false : rewound)
                .withCopyIsQuicker(false)
                .withSingleUserTried(failures == 0 ? false : singleUserTried)
                .withFailedStarts(failures)
                .withRetryAtNanos(retryAt);
    }

    /** A remedy has just been applied, and gets the full time to take effect. */
    public Rejoin waitingAgain(long nowNanos) {
        return stalledSinceNanos.isPresent() ? withStalledSince(OptionalLong.of(nowNanos)) : this;
    }

    public Rejoin withRestartTried() {
        return withRestartTried(true);
    }

    public Rejoin withStalledSince(OptionalLong since) {
        return withRestartTried(since.isPresent() && restartTried).withStalledSinceNanos(since);
    }

    /** A server that doesn't report its timeline changes nothing. */
    public Rejoin withTimelineSeen(int timeline) {
        return timeline == 0 || timeline == timelineLast ? this : withTimelineLast(timeline);
    }
}
