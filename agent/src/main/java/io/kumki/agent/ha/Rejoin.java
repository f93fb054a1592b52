package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The progress of rejoining as a standby.
 *
 * @param verdict the last comparison with a leader's WAL
 * @param verdictLeader the leader and timeline of that comparison
 * @param rewindFailures rewinds after which nothing streamed; a failed one counts as {@link
 *     RejoinRules#REWIND_TRIES}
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
 */
public record Rejoin(
        Optional<Divergence> verdict,
        Optional<VerdictLeader> verdictLeader,
        int rewindFailures,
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
        OptionalLong failedAtNanos) {

    public static final Rejoin FRESH =
            new Rejoin(
                    Optional.empty(),
                    Optional.empty(),
                    0,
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
                    OptionalLong.empty());

    /**
     * @param remote of a standby cluster, {@code HOST:PORT}; else empty
     */
    public record VerdictLeader(Optional<MemberName> leader, int timeline, String remote) {

        /** A member of this cluster. */
        public VerdictLeader(Optional<MemberName> leader, int timeline) {
            this(leader, timeline, "");
        }
    }

    Rejoin withVerdict(Divergence divergence, VerdictLeader leader) {
        return edited(d -> {
            d.verdict = Optional.of(divergence);
            d.verdictLeader = Optional.of(leader);
        });
    }

    Rejoin withoutVerdict() {
        return edited(d -> {
            d.verdict = Optional.empty();
            d.verdictLeader = Optional.empty();
        });
    }

    Rejoin withRewind(int failures, boolean succeeded, OptionalLong retryAt) {
        return edited(d -> {
            d.verdict = succeeded ? Optional.empty() : verdict;
            d.verdictLeader = succeeded ? Optional.empty() : verdictLeader;
            d.rewindFailures = failures;
            d.rewound = succeeded;
            d.failedStarts = succeeded ? 0 : failedStarts;
            d.retryAtNanos = retryAt;
        });
    }

    Rejoin withSingleUserTried() {
        return edited(d -> d.singleUserTried = true);
    }

    Rejoin withClone(int failures, OptionalLong retryAt) {
        return edited(d -> {
            d.verdict = Optional.empty();
            d.verdictLeader = Optional.empty();
            d.rewindFailures = 0;
            d.rewound = failures == 0;
            d.failedStarts = failures == 0 ? 0 : failedStarts;
            d.singleUserTried = false;
            d.cloneFailures = failures;
            d.restartTried = false;
            d.retryAtNanos = retryAt;
            d.stalledSinceNanos = OptionalLong.empty();
        });
    }

    Rejoin withStart(int failures, OptionalLong retryAt) {
        return edited(d -> {
            d.rewound = failures == 0 ? false : rewound;
            d.singleUserTried = failures == 0 ? false : singleUserTried;
            d.failedStarts = failures;
            d.retryAtNanos = retryAt;
        });
    }

    Rejoin withFailedAt(OptionalLong failedAt) {
        return edited(d -> d.failedAtNanos = failedAt);
    }

    Rejoin withRetryAt(OptionalLong retryAt) {
        return edited(d -> d.retryAtNanos = retryAt);
    }

    Rejoin withCompareAt(OptionalLong compareAt) {
        return edited(d -> d.compareAtNanos = compareAt);
    }

    Rejoin withRestartTried() {
        return edited(d -> d.restartTried = true);
    }

    Rejoin withStalledSince(OptionalLong since) {
        return edited(d -> {
            d.restartTried = since.isPresent() && restartTried;
            d.stalledSinceNanos = since;
        });
    }

    Rejoin withReplayed(Lsn position) {
        return edited(d -> d.replayedLast = position);
    }

    /** A server that doesn't report its timeline changes nothing. */
    Rejoin withTimelineLast(int timeline) {
        return timeline == 0 || timeline == timelineLast
                ? this
                : edited(d -> d.timelineLast = timeline);
    }

    /** A copy to change. */
    private static final class Draft {
        Optional<Divergence> verdict;
        Optional<VerdictLeader> verdictLeader;
        int rewindFailures;
        boolean rewound;
        boolean singleUserTried;
        int cloneFailures;
        int failedStarts;
        boolean restartTried;
        OptionalLong retryAtNanos;
        OptionalLong compareAtNanos;
        OptionalLong stalledSinceNanos;
        Lsn replayedLast;
        int timelineLast;
        OptionalLong failedAtNanos;

        Draft(Rejoin from) {
            verdict = from.verdict;
            verdictLeader = from.verdictLeader;
            rewindFailures = from.rewindFailures;
            rewound = from.rewound;
            singleUserTried = from.singleUserTried;
            cloneFailures = from.cloneFailures;
            failedStarts = from.failedStarts;
            restartTried = from.restartTried;
            retryAtNanos = from.retryAtNanos;
            compareAtNanos = from.compareAtNanos;
            stalledSinceNanos = from.stalledSinceNanos;
            replayedLast = from.replayedLast;
            timelineLast = from.timelineLast;
            failedAtNanos = from.failedAtNanos;
        }
    }

    private Rejoin edited(Consumer<Draft> change) {
        Draft d = new Draft(this);
        change.accept(d);
        return new Rejoin(
                d.verdict,
                d.verdictLeader,
                d.rewindFailures,
                d.rewound,
                d.singleUserTried,
                d.cloneFailures,
                d.failedStarts,
                d.restartTried,
                d.retryAtNanos,
                d.compareAtNanos,
                d.stalledSinceNanos,
                d.replayedLast,
                d.timelineLast,
                d.failedAtNanos);
    }
}
