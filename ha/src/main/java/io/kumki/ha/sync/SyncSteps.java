package io.kumki.ha.sync;

import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Moves the sync key and the server's setting to the desired state, one safe step at a time.
 *
 * <p>The key lets one of the voters V take over if Q others (of V and the leader) have no more WAL.
 * The server requires n of S to confirm a commit. Q + 1 voters together have every acknowledged
 * commit if they share a member with any n of S: {@code |V ∪ S| < Q + 1 + n}. The key is then
 * <i>backed</i>. The leader as a voter has everything anyway. With {@code synchronous_mode: on}, n
 * is |S| and Q is 0.
 *
 * <ol>
 *   <li>A key that the server doesn't back is cut down at once.
 *   <li>The server's demand changes only to one that backs the key as it is.
 *   <li>The key changes only to one that is backed by the demand in force. What was acknowledged
 *       before that demand counts too: it must be <i>settled</i>, that is, n of S have everything
 *       written before it came into force. A key that lets fewer take over needs no such proof.
 *   <li>If the next demand doesn't back the key, the key first changes to one that both back.
 * </ol>
 *
 * Each step is based on what etcd and the server report, never on what was requested. So a crash
 * between two steps leaves a backed key.
 */
final class SyncSteps {

    private SyncSteps() {}

    /**
     * The sync key of this leader.
     *
     * @param standbys the members besides the leader that may take over
     * @param quorum how many other voters must have no more WAL
     */
    record Key(int quorum, SortedSet<String> standbys) {
        static final Key EMPTY = new Key(0, set(List.of()));

        Key {
            standbys = set(standbys);
        }

        static Key of(int quorum, Collection<String> standbys) {
            return new Key(quorum, set(standbys));
        }
    }

    /** What to do next. */
    sealed interface Step {
        /** Write the key, if no other member has. */
        record WriteKey(Key key) implements Step {}

        record Demand(SyncDemand demand) implements Step {}

        /** Wait until the demand in force is settled. */
        record Settle() implements Step {}

        /** All is as wanted. */
        record Done() implements Step {}
    }

    /**
     * @param key as etcd has it
     * @param inForce what the server says that it demands
     * @param settled whether {@code inForce.count()} of its names have everything that was written
     *     before it came into force
     * @param wanted where to go
     * @param suffice whether commits may wait for only these standbys on the way
     */
    static Step next(
            Key key,
            SyncDemand inForce,
            boolean settled,
            SyncDemand wanted,
            Predicate<SortedSet<String>> suffice) {
        if (!backs(inForce, key)) {
            return new Step.WriteKey(narrowed(key, inForce));
        }
        SyncDemand stage = stage(inForce, wanted, suffice);
        if (stage.equals(inForce)) {
            Key target = Key.of(stage.names().size() - stage.count(), stage.names());
            if (key.equals(target)) {
                return new Step.Done();
            }
            return settled ? new Step.WriteKey(target) : new Step.Settle();
        }
        if (backs(stage, key)) {
            return new Step.Demand(stage);
        }
        if (settled) {
            return new Step.WriteKey(bridge(inForce, stage));
        }
        return canSettle(inForce, wanted)
                ? new Step.Settle()
                : new Step.WriteKey(narrowed(key, inForce, stage));
    }

    /** Whether every group that the key lets take over shares a member with every commit's. */
    static boolean backs(SyncDemand demand, Key key) {
        return key.standbys().isEmpty()
                || key.quorum() + 1 + demand.count() > union(key.standbys(), demand.names()).size();
    }

    /** Removes lost standbys before it adds new ones, so that the key stays larger meanwhile. */
    private static SyncDemand stage(
            SyncDemand inForce, SyncDemand wanted, Predicate<SortedSet<String>> suffice) {
        SortedSet<String> kept = common(inForce.names(), wanted.names());
        if (kept.isEmpty()
                || kept.size() == inForce.names().size()
                || kept.size() == wanted.names().size()
                || !suffice.test(kept)) {
            return wanted;
        }
        int count =
                wanted.kind() == SyncDemand.Kind.ANY
                        ? Math.min(wanted.count(), kept.size())
                        : kept.size();
        return SyncDemand.of(wanted.kind(), count, kept);
    }

    /** Whether enough standbys remain. They are connected, so they will catch up soon. */
    private static boolean canSettle(SyncDemand inForce, SyncDemand wanted) {
        return inForce.count() > 0
                && common(inForce.names(), wanted.names()).size() >= inForce.count();
    }

    /** The largest key that both back; the demand in force is settled. */
    private static Key bridge(SyncDemand inForce, SyncDemand stage) {
        boolean votes = stage.kind() == SyncDemand.Kind.ANY;
        for (SortedSet<String> voters :
                List.of(stage.names(), common(inForce.names(), stage.names()))) {
            int quorum = Math.max(needed(inForce, voters), needed(stage, voters));
            if (quorum < voters.size() && (votes || quorum == 0)) {
                return new Key(quorum, voters);
            }
        }
        return Key.EMPTY;
    }

    /** At most as many may take over as before, and all these demands back it. */
    private static Key narrowed(Key key, SyncDemand... demands) {
        SortedSet<String> voters = set(key.standbys());
        int quorum = key.quorum();
        for (SyncDemand demand : demands) {
            voters = common(voters, demand.names());
        }
        for (SyncDemand demand : demands) {
            quorum = Math.max(quorum, needed(demand, voters));
        }
        return quorum < voters.size() ? new Key(quorum, voters) : Key.EMPTY;
    }

    private static int needed(SyncDemand demand, SortedSet<String> voters) {
        return Math.max(0, union(voters, demand.names()).size() - demand.count());
    }

    private static SortedSet<String> union(SortedSet<String> a, SortedSet<String> b) {
        SortedSet<String> all = set(a);
        all.addAll(b);
        return all;
    }

    private static SortedSet<String> common(SortedSet<String> a, SortedSet<String> b) {
        SortedSet<String> both = set(a);
        both.removeIf(name -> !b.contains(name));
        return both;
    }

    private static SortedSet<String> set(Collection<String> names) {
        SortedSet<String> all = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        all.addAll(names);
        return all;
    }
}
