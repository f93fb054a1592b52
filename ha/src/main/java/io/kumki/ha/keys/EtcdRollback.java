package io.kumki.ha.keys;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StoreTrust;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Detects that etcd was restored or lost its data, and tells which keys are unreliable then ({@link
 * StoreTrust}).
 */
public final class EtcdRollback {

    private EtcdRollback() {}

    public static StoreTrust refresh(Situation s) {
        StoreTrust before = s.memory().history().storeTrust();
        ClusterView now = s.cluster();
        if (s.etcdSilent() || now.revision() == 0) {
            return before;
        }
        Optional<StoreTrust.Doubt> doubt =
                before.wentBack(now)
                        ? Optional.of(newDoubt(s, before))
                        : before.doubt().filter(known -> !isOver(s, known));
        return new StoreTrust(now, longestLead(s.settings().timing()), doubt);
    }

    private static StoreTrust.Doubt newDoubt(Situation s, StoreTrust before) {
        ClusterView seen = before.seen();
        Optional<StoreTrust.Doubt> doubt = before.doubt();
        SortedMap<MemberName, Member> known = new TreeMap<>();
        RollbackMark.voters(seen.sync()).forEach(name -> known.put(name, Member.nameOnly(name)));
        doubt.ifPresent(earlier -> known.putAll(earlier.known()));
        s.memory().election().lastLocked().ifPresent(last -> known.putAll(last.members()));
        known.putAll(seen.members());
        boolean waited =
                seen.sync().active() || doubt.filter(StoreTrust.Doubt::commitsWaited).isPresent();
        return new StoreTrust.Doubt(
                s.cluster().revision(),
                s.nowNanos(),
                Durations.longer(before.lead(), longestLead(s.settings().timing())),
                known,
                waited);
    }

    /**
     * Only a leader writes the sync key, so a new one ends the doubt. Without one, a new or lasting
     * leader key does, because a stale key expires after one ttl.
     */
    private static boolean isOver(Situation s, StoreTrust.Doubt doubt) {
        SyncState sync = s.cluster().sync();
        if (sync.modRevision() != 0) {
            return sync.modRevision() > doubt.upTo() && !RollbackMark.is(sync);
        }
        Duration lasting =
                Durations.longer(doubt.lead(), s.settings().timing().ttl().multipliedBy(2));
        return s.cluster().leadership() instanceof Leadership.Held held
                && (held.createRevision() > doubt.upTo()
                        || s.since(doubt.sinceNanos()).compareTo(lasting) > 0);
    }

    /**
     * Whether the sync key can't show which member has every acknowledged commit. A standby cluster
     * acknowledges none.
     */
    public static boolean commitsInDoubt(Situation s) {
        if (s.followsRemote()) {
            return false;
        }
        return RollbackMark.is(s.cluster().sync())
                || s.memory()
                        .history()
                        .storeTrust()
                        .doubt()
                        .filter(doubt ->
                                doubt.commitsWaited() || s.synchronousMode() != SynchronousMode.OFF)
                        .isPresent();
    }

    /**
     * A leader that read its key just before the rollback renews its lease once more. The read and
     * the renewal may each take a {@code retry_timeout}.
     */
    public static Duration longestLead(Timing timing) {
        return timing.ttl().plus(timing.retryTimeout().multipliedBy(2));
    }

    /** How long a member may still lead with a lease that etcd has lost. */
    public static Duration lostLeaseLeft(Situation s) {
        return s.memory()
                .history()
                .storeTrust()
                .doubt()
                .map(doubt -> doubt.lead().minus(s.since(doubt.sinceNanos())))
                .filter(left -> !left.isNegative() && !s.followsRemote())
                .orElse(Duration.ZERO);
    }

    /** Whether the leader key may be from a backup of etcd. */
    public static boolean leaderKeyIsOld(Situation s) {
        return s.cluster().leadership() instanceof Leadership.Held held
                && isOld(s, held.createRevision());
    }

    public static boolean isOld(Situation s, FailoverRequest request) {
        return request.present() && isOld(s, request.modRevision());
    }

    private static boolean isOld(Situation s, long revision) {
        return s.memory()
                .history()
                .storeTrust()
                .doubt()
                .filter(doubt -> revision <= doubt.upTo())
                .isPresent();
    }
}
