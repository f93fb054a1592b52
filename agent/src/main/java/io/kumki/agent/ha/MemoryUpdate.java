package io.kumki.agent.ha;

import java.util.OptionalLong;

/** Updates the memory with this turn's observations, before any rule runs. */
final class MemoryUpdate {

    private MemoryUpdate() {}

    static Memory refresh(Situation s) {
        HistoryMemory history =
                new HistoryMemory(
                        StoreTrust.refresh(s),
                        Timelines.refresh(s),
                        Lineage.refresh(s),
                        RemoteSeen.refresh(s));
        Memory memory =
                s.memory()
                        .withHistory(history)
                        .withSync(SyncLeave.observe(s))
                        .withSlots(SlotUse.observe(s))
                        .withElection(ElectionWatch.observe(s, history.storeTrust()))
                        .withStandby(StandbyWatch.observe(s))
                        .withLifecycle(lifecycle(s));
        return memory.withLeader(LeaderWatch.observe(s, memory));
    }

    private static LifecycleMemory lifecycle(Situation s) {
        LifecycleMemory known = s.memory().lifecycle();
        return known.withBegunNanos(OptionalLong.of(known.begunNanos().orElse(s.nowNanos())))
                .withWasPrimary(
                        s.server().answer().isPresent()
                                ? s.server().primary()
                                : known.wasPrimary());
    }
}
