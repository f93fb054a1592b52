package io.kumki.ha.sync;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/**
 * The standby that a new leader names before its promotion, so that the first commits wait for it
 * too. The key {@code sync} names it only after the usual proof.
 */
final class FirstStandby {

    /** After this time, the new primary commits without it. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    /** PostgreSQL connects to a new primary only after it has replayed what it has. */
    private static final long BACKLOG_BYTES = 16L << 20;

    private FirstStandby() {}

    /** The best of the members that can follow at once. */
    static Optional<Member> of(Situation s) {
        return s.cluster().members().values().stream()
                .filter(member ->
                        s.settings().synchronousNodeCount() > 0
                                && SyncStandbys.mayConfirm(s, member))
                .filter(member -> followsAtOnce(s, member))
                .min(
                        Comparator.comparing((Member member) ->
                                        SiteChoice.of(s)
                                                .filter(sites -> sites.prefers(member.site()))
                                                .isEmpty())
                                .thenComparing(member -> member.tags().nofailover())
                                .thenComparing(member -> member.unfit().isPresent())
                                .thenComparing(
                                        member -> member.tags().syncPriority(),
                                        Comparator.reverseOrder())
                                .thenComparing(Member::name));
    }

    private static boolean followsAtOnce(Situation s, Member member) {
        Lsn end = member.wal().location().orElse(Lsn.ZERO);
        return member.status().running()
                && !member.status().primary()
                && !s.machines().silent().contains(member.name())
                && !member.tags().nostream()
                && member.tags().replicatefrom().filter(from -> !from.equals(s.me())).isEmpty()
                && WalOrigin.isSharedWith(s, member)
                && end.compareTo(s.position()) <= 0
                && member.wal()
                        .replayed()
                        .filter(replayed -> end.bytesBeyond(replayed) <= BACKLOG_BYTES)
                        .isPresent();
    }

    /** Whether commits still wait for it, although it may not be connected yet. */
    static boolean isAwaited(Situation s) {
        return promotedWithin(s, PATIENCE);
    }

    static boolean promotedWithin(Situation s, Duration time) {
        return s.memory().leader().promotedNanos().stream()
                .anyMatch(promoted -> s.since(promoted).compareTo(time) < 0);
    }
}
