package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;

/**
 * A standby that neither receives nor replays although its leader has more WAL. This excludes an
 * idle leader, paused or delayed replay, and the tag {@code nostream}.
 *
 * @param received position when it last moved
 * @param replayed position when it last moved
 * @param sinceNanos when both stopped changing while the leader was ahead
 * @param seenNanos when that was last seen; the time since then doesn't count yet
 */
public record Standstill(Lsn received, Lsn replayed, long sinceNanos, long seenNanos) {

    public Standstill seen(long nanos) {
        return new Standstill(received, replayed, sinceNanos, nanos);
    }

    /**
     * A restart sets both positions back, and reaching them again is no progress. A stream from an
     * earlier position is, because it follows a rewind or a restore.
     */
    public boolean matches(LocalServer.Answer.Standby standby) {
        boolean repeats =
                standby.receiver().isEmpty() && standby.replayedLsn().compareTo(replayed) < 0;
        return (repeats || standby.replayedLsn().equals(replayed))
                && standby.receivedLsn().compareTo(received.max(replayed)) <= 0;
    }
}
