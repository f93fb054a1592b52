package io.kumki.agent.features.pooler;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Notices that the leader lives although its machine is silent here. No failover will help this
 * pooler's clients then, but another member's pooler may. On the loop's context.
 */
final class BrokenLink {
    /** The leader may notice a broken link this much sooner than this member. */
    private static final Duration HEAD_START = Duration.ofSeconds(2);

    /** An election in etcd prolongs a dead leader's lease. */
    private static final Duration LEASE_MARGIN = Duration.ofSeconds(10);

    /** The first view of etcd with a silent leader. */
    private record Silence(MemberName leader, Optional<Lsn> leaderLsn, long sinceNanos) {}

    private Optional<Silence> silence = Optional.empty();
    private Optional<MemberName> synchronousTo = Optional.empty();
    private OptionalLong removedNanos = OptionalLong.empty();
    private boolean leaderLives;

    void observe(Situation s) {
        Optional<MemberName> leader =
                s.etcdSilent() ? silence.map(Silence::leader) : s.cluster().leader();
        Optional<MemberName> silent =
                leader.filter(s.machines().silent()::contains).filter(_ -> !s.paused());
        Optional<Lsn> published = s.cluster().status().leaderLsn();
        if (!silent.equals(silence.map(Silence::leader))) {
            silence = silent.map(name -> new Silence(name, published, s.nowNanos()));
            leaderLives = false;
        }
        if (s.etcdSilent()) {
            return;
        }
        SyncState sync = s.cluster().sync();
        if (synchronousTo.isPresent()
                && synchronousTo.equals(sync.leader())
                && !sync.namesStandby(s.me())) {
            removedNanos = OptionalLong.of(s.nowNanos());
        }
        synchronousTo = sync.leader().filter(_ -> sync.namesStandby(s.me()));
        leaderLives |= silence.filter(known -> hasLivedSince(known, s)).isPresent();
    }

    /** It has removed this member from the sync key, published more WAL, or renewed its lease. */
    private boolean hasLivedSince(Silence known, Situation s) {
        return removedNanos.isPresent()
                        && known.sinceNanos() - removedNanos.getAsLong() < HEAD_START.toNanos()
                || !known.leaderLsn().equals(s.cluster().status().leaderLsn())
                || s.since(known.sinceNanos())
                                .compareTo(s.settings().timing().ttl().plus(LEASE_MARGIN))
                        > 0;
    }

    boolean found() {
        return leaderLives;
    }
}
