package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** What a member answered when it was asked for its state. */
public sealed interface PeerAnswer {

    /**
     * The member answered with positions.
     *
     * @param primary it isn't in recovery
     * @param position larger of received and replayed; zero for a primary
     * @param timeline 0 if it didn't say
     * @param watchdogFailed a watchdog that it requires isn't there
     * @param readySlots logical slots of which its promotion would lose nothing
     * @param complete its position is the end of its WAL; otherwise it may have more, which it
     *     hasn't replayed since it was started
     * @param impaired why another member should rather lead, all else being equal: no room, or its
     *     server crashed again and again
     * @param foreignTimeline why its WAL isn't the cluster's, see {@link Timelines}
     * @param unable why other members shouldn't defer to it, even if it has more WAL
     * @param confirmsCommits its vote isn't final; see {@code FinalVotes}
     * @param silentLeader the leader's name, if this member finds its machine silent
     * @param lapsedRevision up to this revision, its grants of the short lease have run out for
     *     good
     * @param walWriter the leader that wrote its WAL on that timeline, if it has seen that
     * @param replayedLsn up to here its WAL is known to be intact
     */
    @RecordBuilder
    record Reached(
            boolean primary,
            ServerState state,
            Lsn position,
            int timeline,
            Tags tags,
            boolean watchdogFailed,
            SortedSet<String> readySlots,
            boolean complete,
            Optional<String> impaired,
            Optional<String> foreignTimeline,
            Optional<String> unable,
            boolean confirmsCommits,
            Optional<String> silentLeader,
            long lapsedRevision,
            Optional<String> walWriter,
            Lsn replayedLsn)
            implements PeerAnswer, PeerAnswerReachedBuilder.With {
        public Reached {
            readySlots = Collections.unmodifiableSortedSet(new TreeSet<>(readySlots));
        }
    }

    /**
     * The member answered, but its server gave no position, so it can't take over.
     *
     * @param silentLeader the leader's name, if this member finds its machine silent
     */
    record NoPosition(ServerState state, ServerRole role, Optional<String> silentLeader)
            implements PeerAnswer {

        public NoPosition(ServerState state, ServerRole role) {
            this(state, role, Optional.empty());
        }
    }

    record Unreachable(String why) implements PeerAnswer {}
}
