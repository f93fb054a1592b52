package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SyncProof;
import java.time.Duration;
import java.util.List;

/**
 * When a new primary requests the checkpoint that {@code pg_rewind} needs.
 *
 * <p>Commits begin to wait for standbys only after the checkpointer has read the setting, and it
 * reads none during a requested checkpoint. So the request waits for a standby that is on its way.
 * It doesn't wait long, because a member may need the rewind before it can stream.
 *
 * <p>A large checkpoint slows the clients. So it is left to PostgreSQL's own pace for a minute,
 * unless a member needs it.
 */
public final class PromotionCheckpoint {

    /** After a switchover, the former primary starts within this time. */
    private static final Duration FOR_STOPPED = Duration.ofSeconds(3);

    /** A WAL receiver tries every 5 s. */
    private static final Duration FOR_RUNNING = Duration.ofSeconds(10);

    /** With less WAL since the last checkpoint, clients hardly notice the next one. */
    private static final long LARGE_BYTES = 64L << 20;

    /** No longer, because backups wait for this checkpoint too. */
    private static final Duration FOR_CLIENTS = Duration.ofMinutes(1);

    private PromotionCheckpoint() {}

    /** Whether this member's primary has completed no checkpoint on its timeline. */
    public static boolean isDue(Situation s) {
        return s.server().primary()
                && s.timeline() > 1
                && s.memory().leader().checkpointedTimeline() != s.timeline();
    }

    /** Whether the clients and the protection of their commits come first. */
    public static boolean waits(Situation s, Answer.Primary primary) {
        boolean written =
                s.server()
                        .control()
                        .filter(control -> control.timeline() == primary.timeline())
                        .isPresent();
        List<Member> others =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .filter(member -> !s.machines().silent().contains(member.name()))
                        .toList();
        return !written
                && (mayWithdraw(s, primary)
                        || mayAddStandby(s, primary, others)
                        || isLargeAndUnneeded(s, others));
    }

    /**
     * Commits would wait for a {@link FirstStandby} that doesn't connect until the checkpoint ends.
     */
    private static boolean mayWithdraw(Situation s, Answer.Primary primary) {
        SyncDemand demand = SyncStandbys.inForce(s, primary);
        if (!FirstStandby.promotedWithin(s, FOR_RUNNING)
                || s.settings().synchronousModeStrict()
                || s.synchronousMode() == SynchronousMode.OFF) {
            return false;
        }
        return demand.active()
                ? s.cluster().members().values().stream()
                        .noneMatch(member ->
                                demand.names(member.name())
                                        && SyncStandbys.isConnected(s, member, primary))
                : primary.info().sync().commitsWait();
    }

    private static boolean isLargeAndUnneeded(Situation s, List<Member> others) {
        boolean early = FirstStandby.promotedWithin(s, FOR_RUNNING);
        return FirstStandby.promotedWithin(s, FOR_CLIENTS)
                && s.server().health().redoBytes() >= LARGE_BYTES
                && others.stream()
                        .allMatch(
                                member -> member.status().running() && (early || member.streams()));
    }

    private static boolean mayAddStandby(Situation s, Answer.Primary primary, List<Member> others) {
        boolean known =
                s.memory()
                        .sync()
                        .progress()
                        .proof()
                        .filter(SyncProof::checkpointerKnows)
                        .isPresent();
        if (known || !SyncPlan.awaitsSuccessor(s, primary)) {
            return false;
        }
        List<Member> up =
                others.stream()
                        .filter(member ->
                                member.status()
                                        .state()
                                        .is(ServerState.RUNNING, ServerState.STARTING))
                        .toList();
        if (others.equals(up) && up.stream().anyMatch(PromotionCheckpoint::stillReplays)) {
            return true;
        }
        return !others.isEmpty()
                && s.memory().leader().downSeenNanos().stream()
                        .mapToObj(s::since)
                        .anyMatch(time ->
                                time.compareTo(up.isEmpty() ? FOR_STOPPED : FOR_RUNNING) < 0);
    }

    /** PostgreSQL connects to a new primary only after it has replayed what it has. */
    private static boolean stillReplays(Member member) {
        return member.wal()
                        .received()
                        .orElse(Lsn.ZERO)
                        .compareTo(member.wal().replayed().orElse(Lsn.ZERO))
                > 0;
    }
}
