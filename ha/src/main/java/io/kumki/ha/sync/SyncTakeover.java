package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a new leader does about synchronous replication before its server is promoted.
 *
 * <p>The old leader may still write to the key, and a standby that it removed may lack later
 * commits. So the new leader first writes the key, on condition of the revision by which it was
 * elected. From then on the old leader's writes fail, and its commits keep waiting for the same
 * standbys. If the old leader was faster, the new leader's write fails and it decides again.
 *
 * <p>The new key names only the new leader, because no standby has confirmed anything to it yet.
 */
public final class SyncTakeover {

    private SyncTakeover() {}

    /** Why this member may not be promoted although it has the leader key; empty if it may. */
    public static Optional<String> barred(Situation s) {
        SyncState sync = s.cluster().sync();
        if (Requests.askedForByHand(s) || EtcdRollback.commitsInDoubt(s) && onElectedKey(s)) {
            return Optional.empty();
        }
        if (EtcdRollback.commitsInDoubt(s)) {
            return Optional.of(
                    "etcd was rolled back, and not all members have confirmed that this one has every commit");
        }
        if (!SyncKey.syncActive(s)) {
            return Optional.empty();
        }
        boolean leads = sync.leader().filter(s.me()::equals).isPresent();
        boolean alone = sync.syncQuorum() == 0 && sync.namesStandby(s.me());
        boolean elected = (SyncKey.votesCount(s) || sync.namesStandby(s.me())) && onElectedKey(s);
        return leads || alone || elected
                ? Optional.empty()
                : Optional.of(
                        "the key \"sync\" doesn't let this member take over: it may lack"
                                + " acknowledged commits");
    }

    /**
     * Whether this server, a primary or one that would start as one, has every acknowledged commit
     * by what the sync key says: it maintains that key, or each commit waited for it. Where a
     * quorum confirms, a single voter may lack some.
     */
    public static boolean hasEveryCommit(Situation s) {
        SyncState sync = s.cluster().sync();
        return !SyncKey.syncActive(s)
                || sync.leader().filter(s.me()::equals).isPresent()
                || sync.names(s.me()) && sync.syncQuorum() == 0;
    }

    /** Explains why it may lack commits. */
    public static String whyItMayLack(Situation s) {
        SyncState sync = s.cluster().sync();
        String found = "the key \"sync\" names " + sync.leader().orElseThrow() + " as the leader";
        if (sync.isUnreadable()) {
            found = "the key \"sync\" can't be read";
        } else if (RollbackMark.is(sync)) {
            found = "etcd was rolled back, and the key \"sync\" with it";
        }
        return found + ", so this server may lack acknowledged commits";
    }

    /**
     * Whether a leading primary may write the sync key as its own. It must have every acknowledged
     * commit, have been elected by this key, or have led without interruption. It may also repair
     * an unreadable key. After a rollback of etcd, a stopped primary can't rely on its leader key,
     * which may be from the backup.
     */
    public static boolean mayClaim(Situation s) {
        return s.followsRemote()
                || s.cluster().sync().isUnreadable()
                || EtcdRollback.commitsInDoubt(s) && s.server().primary()
                || hasEveryCommit(s)
                || onElectedKey(s)
                || !s.memory().leader().leadLapsed();
    }

    private static boolean onElectedKey(Situation s) {
        return s.memory()
                .election()
                .electedOn()
                .equals(OptionalLong.of(s.cluster().sync().modRevision()));
    }

    /**
     * A server that is a primary already gets clients with the leader key. From then on, the sync
     * key must not let the former leader take over. After a rollback of etcd, that key doesn't
     * decide elections.
     */
    public static Optional<SyncState> claimWithLeaderKey(Situation s) {
        boolean due =
                s.server().primary()
                        && SyncKey.syncActive(s)
                        && !EtcdRollback.commitsInDoubt(s)
                        && s.cluster().sync().leader().filter(s.me()::equals).isEmpty();
        return due ? Optional.of(SyncPlan.claimed(s)) : Optional.empty();
    }

    /** In this order, before the promotion; each must succeed. */
    public static List<Action> steps(Situation s) {
        List<Action> steps = new ArrayList<>();
        SyncState sync = s.cluster().sync();
        if (s.synchronousMode() == SynchronousMode.OFF) {
            if (sync.modRevision() != 0) {
                steps.add(new Action.DeleteSync(sync.modRevision()));
            }
        } else {
            // also if it looks right, because an unanswered write to the key may still arrive
            steps.add(SyncPlan.claim(s));
        }
        steps.add(new Action.SetSyncNames(SyncPlan.namesBeforePromotion(s)));
        return steps;
    }

    /** Whether the key {@code sync} names this member as the leader, and no other member. */
    static boolean onlyMine(Situation s, SyncState sync) {
        return sync.leader().filter(s.me()::equals).isPresent()
                && sync.standbys().isEmpty()
                && sync.syncQuorum() == 0;
    }
}
