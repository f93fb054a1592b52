package io.kumki.agent.ha;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Whether etcd may return outdated keys. Revisions only grow (etcd: "API guarantees"), so a smaller
 * one means that etcd was restored or lost its data. Its leader key may then name any member, and
 * its sync key one that lacks acknowledged commits. The revisions of single keys are checked too,
 * because {@code etcdutl snapshot restore --bump-revision} raises only the global one.
 *
 * @param seen what etcd said last
 * @param lead how long a leader can outlast its key with the settings of that time
 * @param doubt which keys are unreliable
 */
public record StoreTrust(ClusterView seen, Duration lead, Optional<Doubt> doubt) {

    static final StoreTrust FRESH =
            new StoreTrust(ClusterView.EMPTY, Duration.ZERO, Optional.empty());

    /**
     * @param upTo keys that were written after this revision are reliable
     * @param sinceNanos when it arose
     * @param lead how long the former leader may continue with its lost lease
     * @param known the members before the rollback
     * @param commitsWaited whether commits waited for standbys then
     */
    public record Doubt(
            long upTo,
            long sinceNanos,
            Duration lead,
            SortedMap<MemberName, Member> known,
            boolean commitsWaited) {
        public Doubt {
            known = Collections.unmodifiableSortedMap(new TreeMap<>(known));
        }
    }

    static StoreTrust refresh(Situation s) {
        StoreTrust before = s.memory().history().storeTrust();
        ClusterView now = s.cluster();
        if (s.etcdSilent() || now.revision() == 0) {
            return before;
        }
        Optional<Doubt> doubt =
                before.wentBack(now)
                        ? Optional.of(before.doubt(s))
                        : before.doubt.filter(known -> !isOver(s, known));
        return new StoreTrust(now, longestLead(s.settings().timing()), doubt);
    }

    private boolean wentBack(ClusterView now) {
        return now.revision() < seen.revision()
                || isOlder(now.sync().modRevision(), seen.sync().modRevision())
                || isOlder(created(now), created(seen))
                || isOlder(written(now), written(seen));
    }

    /** A key that isn't there may have been deleted. */
    private static boolean isOlder(long revision, long before) {
        return revision != 0 && revision < before;
    }

    private static long created(ClusterView view) {
        return view.leadership() instanceof Leadership.Held held ? held.createRevision() : 0;
    }

    private static long written(ClusterView view) {
        return view.config().map(DynamicConfig::modRevision).orElse(0L);
    }

    private Doubt doubt(Situation s) {
        SortedMap<MemberName, Member> known = new TreeMap<>();
        RollbackMark.voters(seen.sync()).forEach(name -> known.put(name, Member.nameOnly(name)));
        doubt.ifPresent(earlier -> known.putAll(earlier.known));
        s.memory().election().lastLocked().ifPresent(last -> known.putAll(last.members()));
        known.putAll(seen.members());
        boolean waited = seen.sync().active() || doubt.filter(Doubt::commitsWaited).isPresent();
        return new Doubt(
                s.cluster().revision(),
                s.nowNanos(),
                Durations.longer(lead, longestLead(s.settings().timing())),
                known,
                waited);
    }

    /**
     * Only a leader writes the sync key, so a new one ends the doubt. Without one, a new or lasting
     * leader key does, because a stale key expires after one ttl.
     */
    private static boolean isOver(Situation s, Doubt doubt) {
        SyncState sync = s.cluster().sync();
        if (sync.modRevision() != 0) {
            return sync.modRevision() > doubt.upTo && !RollbackMark.is(sync);
        }
        Duration lasting =
                Durations.longer(doubt.lead, s.settings().timing().ttl().multipliedBy(2));
        return s.cluster().leadership() instanceof Leadership.Held held
                && (held.createRevision() > doubt.upTo
                        || s.since(doubt.sinceNanos).compareTo(lasting) > 0);
    }

    /**
     * Whether the sync key can't show which member has every acknowledged commit. A standby cluster
     * acknowledges none.
     */
    static boolean commitsInDoubt(Situation s) {
        if (s.followsRemote()) {
            return false;
        }
        return RollbackMark.is(s.cluster().sync())
                || s.memory()
                        .history()
                        .storeTrust()
                        .doubt
                        .filter(doubt ->
                                doubt.commitsWaited || s.synchronousMode() != SynchronousMode.OFF)
                        .isPresent();
    }

    /**
     * A leader that read its key just before the rollback renews its lease once more. The read and
     * the renewal may each take a {@code retry_timeout}.
     */
    static Duration longestLead(Timing timing) {
        return timing.ttl().plus(timing.retryTimeout().multipliedBy(2));
    }

    /** How long a member may still lead with a lease that etcd has lost. */
    static Duration lostLeaseLeft(Situation s) {
        return s.memory()
                .history()
                .storeTrust()
                .doubt
                .map(doubt -> doubt.lead.minus(s.since(doubt.sinceNanos)))
                .filter(left -> !left.isNegative() && !s.followsRemote())
                .orElse(Duration.ZERO);
    }

    /** Whether the leader key may be from a backup of etcd. */
    static boolean leaderKeyIsOld(Situation s) {
        return s.cluster().leadership() instanceof Leadership.Held held
                && isOld(s, held.createRevision());
    }

    static boolean isOld(Situation s, FailoverRequest request) {
        return request.present() && isOld(s, request.modRevision());
    }

    private static boolean isOld(Situation s, long revision) {
        return s.memory()
                .history()
                .storeTrust()
                .doubt
                .filter(doubt -> revision <= doubt.upTo)
                .isPresent();
    }
}
