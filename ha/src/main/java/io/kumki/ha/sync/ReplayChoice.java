package io.kumki.ha.sync;

import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.ReplayPace;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncStandbys.Candidate;
import java.time.Duration;
import java.util.List;

/**
 * With {@code fast_failover}, a standby with a long replay backlog leaves the synchronous standbys
 * if a ready one can replace it. Tags and sites rank higher than the backlog.
 */
final class ReplayChoice {

    /** Far below a slow standby's time, so that two standbys don't take turns. */
    private static final Duration READY = Duration.ofMillis(500);

    /** A standby that keeps up has less. */
    private static final long NOTABLE_BYTES = 1L << 20;

    private ReplayChoice() {}

    /** Those that aren't slow, and the slow ones that too few others could replace. */
    static List<Candidate> withoutSlow(Situation s, Answer.Primary primary, List<Candidate> all) {
        return all.stream()
                .filter(one ->
                        !isSlow(s, one)
                                || all.stream()
                                                .filter(other -> replaces(s, primary, other, one))
                                                .count()
                                        < s.settings().synchronousNodeCount())
                .toList();
    }

    static boolean isSlow(Situation s, Candidate one) {
        return s.settings().fastFailover() && pace(s).isSlow(one.sender(), s.nowNanos());
    }

    /** Whether the pace of a synchronous standby should be measured soon. */
    static boolean watches(Situation s, Answer.Primary primary) {
        return s.settings().fastFailover()
                && primary.info().senders().stream()
                        .anyMatch(sender ->
                                sender.syncPriority() > 0
                                        && ReplayPace.backlogBytes(sender) > NOTABLE_BYTES);
    }

    /** Commits would also wait for the WAL that a newcomer hasn't received yet. */
    private static boolean replaces(
            Situation s, Answer.Primary primary, Candidate other, Candidate slow) {
        long lackingBytes = primary.flushedLsn().bytesBeyond(other.sender().replayedLsn());
        boolean ready =
                other.sender().syncPriority() > 0
                        || pace(s).timeFor(other.member().name(), lackingBytes).compareTo(READY)
                                < 0;
        return ready
                && !isSlow(s, other)
                && !s.memory().sync().progress().silence().silent(other.sender(), s.nowNanos())
                && !other.member().tags().nofailover()
                && (other.member().unfit().isEmpty() || slow.member().unfit().isPresent())
                && other.member().tags().syncPriority() >= slow.member().tags().syncPriority()
                && SiteChoice.of(s).stream()
                        .allMatch(sites ->
                                sites.isAsGood(other.member().site(), slow.member().site()));
    }

    private static ReplayPace pace(Situation s) {
        return s.memory().leader().replay();
    }
}
