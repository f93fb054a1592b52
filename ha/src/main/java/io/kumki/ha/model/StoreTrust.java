package io.kumki.ha.model;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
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

    public static final StoreTrust FRESH =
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

    public boolean wentBack(ClusterView now) {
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
}
