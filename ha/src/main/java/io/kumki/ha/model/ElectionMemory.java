package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which member led last, and the progress of the next election.
 *
 * @param lastLocked the leader and the members in the last view with a leader
 * @param vacancy when the leader key became free, and the WAL position then
 * @param request the stored request for another leader, and when it was first seen
 * @param yieldUntilNanos until then this member doesn't run for leader: it has just given
 *     leadership away or couldn't take it
 * @param handOverUntilNanos what the last planned hand-over set {@code yieldUntilNanos} to
 * @param electedOn the revision of the sync key by which this member won the last election; 0 if
 *     there was no key
 * @param leaderlessSinceNanos when the time without a working leader began
 * @param voteRetryAtNanos the earliest time at which this standby tries again to stop confirming
 *     commits
 * @param fetch the WAL that this standby streams from another one during this election
 */
@RecordBuilder
public record ElectionMemory(
        Optional<LastLocked> lastLocked,
        Optional<Vacancy> vacancy,
        Optional<RequestSeen> request,
        OptionalLong yieldUntilNanos,
        OptionalLong handOverUntilNanos,
        OptionalLong electedOn,
        OptionalLong leaderlessSinceNanos,
        OptionalLong voteRetryAtNanos,
        Optional<Fetch> fetch)
        implements ElectionMemoryBuilder.With {

    static final ElectionMemory FRESH =
            new ElectionMemory(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    Optional.empty());

    /**
     * @param goalLsn the end of the other standby's WAL
     * @param reachedLsn the local position at {@code sinceNanos}
     * @param needsRestart whether the server must still be restarted, so that it overwrites damaged
     *     WAL
     */
    @RecordBuilder
    public record Fetch(
            MemberName source, Lsn goalLsn, Lsn reachedLsn, long sinceNanos, boolean needsRestart)
            implements ElectionMemoryFetchBuilder.With {}

    /** The last view with a leader. */
    public record LastLocked(MemberName leader, SortedMap<MemberName, Member> members) {
        public LastLocked {
            members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        }
    }

    /**
     * @param modRevision the request's revision: another one is another request
     */
    public record RequestSeen(long modRevision, long sinceNanos) {}

    /**
     * @param receivedAtStart the local position when the vacancy was first seen: growth since then
     *     shows a living primary
     * @param leaderLsn the position in the key {@code status} then. A change shows that a leader
     *     came and went between two turns
     */
    public record Vacancy(long sinceNanos, Lsn receivedAtStart, Optional<Lsn> leaderLsn) {}

    /** This member promised to leave leadership to another until then. */
    public ElectionMemory leavingLeadUntil(long nanos) {
        boolean longer = yieldUntilNanos.isPresent() && yieldUntilNanos.getAsLong() - nanos > 0;
        return longer ? this : withYieldUntilNanos(OptionalLong.of(nanos));
    }
}
