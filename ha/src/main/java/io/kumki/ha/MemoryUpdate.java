package io.kumki.ha;

import io.kumki.dcs.cluster.Lineage;
import io.kumki.ha.election.ElectionWatch;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.history.RemoteWatch;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.leader.LeaderWatch;
import io.kumki.ha.model.HistoryMemory;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.ReaderMemory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.ReplayWait;
import io.kumki.ha.slots.IdleSlots;
import io.kumki.ha.standby.FastFailoverRules;
import io.kumki.ha.standby.Readers;
import io.kumki.ha.standby.StandbyWatch;
import io.kumki.ha.sync.SyncLeaveRules;
import java.util.Optional;
import java.util.OptionalLong;

/** Updates the memory with this turn's observations, before any rule runs. */
public final class MemoryUpdate {

    private MemoryUpdate() {}

    public static Memory refresh(Situation s) {
        Optional<Lineage> lineage = WalOrigin.refresh(s);
        HistoryMemory history =
                new HistoryMemory(
                        EtcdRollback.refresh(s),
                        TimelineCheck.refresh(s),
                        lineage,
                        WalOrigin.received(s, lineage),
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
        ReaderMemory readers = Readers.observe(s.withMemory(memory));
        return memory.withLeader(LeaderWatch.observe(s, memory))
                .inStandby(it -> it.withReaders(readers));
    }

    private static LifecycleMemory lifecycle(Situation s) {
        LifecycleMemory known = FailsafeRules.observe(s, s.memory().lifecycle());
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
