package io.kumki.ha.history;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/**
 * Detects that the local data was replaced with an earlier copy of itself, such as a snapshot. The
 * key {@code sync} still names this member, but the data lacks acknowledged commits.
 *
 * <p>The key {@code status} shows what the real data had: the primary's own position, and in its
 * slots the positions that the standbys confirmed. Data that ends before that is an earlier copy.
 * As a primary it writes different WAL, and may soon pass that position. It therefore gets a
 * marker, which lasts as long as the data does.
 */
public final class EarlierCopy {

    /** PostgreSQL can be built with WAL pages of this size, or a multiple of it. */
    private static final long SMALLEST_PAGE_BYTES = 1024;

    /** Hardly any WAL record is longer. */
    private static final long LONG_RECORD_BYTES = 1L << 20;

    private EarlierCopy() {}

    /** Why the local data must not lead or vote; empty if nothing shows that. */
    public static Optional<String> why(Situation s) {
        if (isMarked(s)) {
            return Optional.of(
                    "its data is an earlier copy, and was started as a primary without the last commits");
        }
        // an asynchronous standby may lack commits, up to maximum_lag_on_failover
        return s.server().standby() && !SyncKey.syncActive(s) ? Optional.empty() : gap(s);
    }

    public static boolean isMarked(Situation s) {
        return s.server().control().filter(ControlData::earlierCopy).isPresent();
    }

    public static boolean needsMarker(Situation s) {
        return s.server().primary() && gap(s).isPresent() && !isMarked(s);
    }

    /** Describes the WAL that this member had and has lost. */
    public static Optional<String> gap(Situation s) {
        Optional<Lsn> end = end(s);
        if (end.isEmpty()) {
            return Optional.empty();
        }
        return had(s).filter(had -> had.bytesBeyond(end.get()) > lostInCrash(had))
                .filter(_ -> isComparable(s))
                .map(had ->
                        "its data may be an earlier copy: its WAL ends at "
                                + end.get()
                                + ", but this member had reached "
                                + had);
    }

    /** A flush ends with a record or with a page. A crash discards an incomplete record. */
    private static long lostInCrash(Lsn flushed) {
        return flushed.bytes() % SMALLEST_PAGE_BYTES == 0 ? LONG_RECORD_BYTES : 0;
    }

    /** The end of the local WAL; empty if it is unknown or still arriving from a leader. */
    private static Optional<Lsn> end(Situation s) {
        return switch (s.server().answer().orElse(null)) {
            case Answer.Primary primary -> Optional.of(primary.flushedLsn());
            case Answer.Standby standby -> {
                boolean catchesUp = s.otherLeads() && standby.receiver().isPresent();
                boolean hidesWal = standby.delayed() || standby.replayPaused();
                yield catchesUp || hidesWal ? Optional.empty() : Optional.of(standby.position());
            }
            case null ->
                    s.server()
                            .control()
                            .filter(_ -> s.server().postmaster() == LocalServer.Postmaster.STOPPED)
                            .filter(control ->
                                    control.state() == ClusterState.SHUT_DOWN
                                            && !control.standbySignal())
                            .map(ControlData::checkpointLsn);
        };
    }

    /** The last position of this member as the primary, or as its synchronous standby. */
    private static Optional<Lsn> had(Situation s) {
        ClusterStatus status = s.cluster().status();
        if (status.writerIf(s.me()).isPresent()) {
            return status.leaderLsn();
        }
        SyncState sync = s.cluster().sync();
        boolean confirmed =
                s.server().standby()
                        && sync.namesStandby(s.me())
                        && sync.leader().flatMap(status::writerIf).isPresent();
        return confirmed
                ? Optional.ofNullable(status.slots().get(SlotNames.of(s.me())))
                : Optional.empty();
    }

    /** A later timeline, a new cluster and a remote's WAL may all end before that position. */
    private static boolean isComparable(Situation s) {
        ClusterStatus.Writer writer = s.cluster().status().writer().orElseThrow();
        return !s.followsRemote()
                && Math.max(s.timeline(), Comparison.newestTimeline(s)) <= writer.timeline()
                && s.server()
                        .control()
                        .map(ControlData::systemIdentifier)
                        .equals(Optional.of(writer.systemIdentifier()));
    }
}
