package io.kumki.agent.ha;

import io.kumki.agent.ha.election.ElectionWatch;
import io.kumki.agent.ha.history.RemoteWatch;
import io.kumki.agent.ha.history.TimelineCheck;
import io.kumki.agent.ha.history.WalOrigin;
import io.kumki.agent.ha.keys.EtcdRollback;
import io.kumki.agent.ha.leader.LeaderWatch;
import io.kumki.agent.ha.model.HistoryMemory;
import io.kumki.agent.ha.model.LifecycleMemory;
import io.kumki.agent.ha.model.Memory;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.procedure.ReplayWait;
import io.kumki.agent.ha.slots.IdleSlots;
import io.kumki.agent.ha.standby.FastFailoverRules;
import io.kumki.agent.ha.standby.StandbyWatch;
import io.kumki.agent.ha.sync.SyncLeaveRules;
import java.util.OptionalLong;

/** Updates the memory with this turn's observations, before any rule runs. */
public final class MemoryUpdate {

    private MemoryUpdate() {}

    public static Memory refresh(Situation s) {
        HistoryMemory history =
                new HistoryMemory(
                        EtcdRollback.refresh(s),
                        TimelineCheck.refresh(s),
                        WalOrigin.refresh(s),
                        RemoteWatch.refresh(s));
        Memory memory =
                s.memory()
                        .withHistory(history)
                        .withSync(SyncLeaveRules.observe(s))
                        .withSlots(IdleSlots.observe(s))
                        .withElection(ElectionWatch.observe(s, history.storeTrust()))
                        .withStandby(
                                StandbyWatch.observe(s)
                                        .withAwaitedSinceNanos(ReplayWait.observe(s))
                                        .withFastFailover(FastFailoverRules.observe(s)))
                        .withLifecycle(lifecycle(s));
        return memory.withLeader(LeaderWatch.observe(s, memory));
    }

    private static LifecycleMemory lifecycle(Situation s) {
        LifecycleMemory known = s.memory().lifecycle();
        return known.withBegunNanos(OptionalLong.of(known.begunNanos().orElse(s.nowNanos())))
                .withWasPrimary(
                        s.server().answer().isPresent()
                                ? s.server().primary()
                                : known.wasPrimary() || mayHidePrimary(s));
    }

    /**
     * A new agent that can't observe its server assumes a standby only while the leader key is
     * taken by another agent or unknown, and for one ttl at most. Otherwise the rules about the
     * lease apply to it.
     */
    private static boolean mayHidePrimary(Situation s) {
        return s.server().notObserved()
                && s.server().running()
                && s.ongoing().isEmpty()
                && (s.iHoldKey()
                        || s.vacant()
                        || s.since(s.memory().lifecycle().begunNanos().orElse(s.nowNanos()))
                                        .compareTo(s.settings().timing().ttl())
                                > 0);
    }
}
