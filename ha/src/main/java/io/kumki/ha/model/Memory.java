package io.kumki.ha.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * What a member remembers from one turn to the next, in one part for each topic. Everything else is
 * looked at again. Instants are monotonic nanoseconds.
 */
@RecordBuilder
public record Memory(
        HistoryMemory history,
        SyncMemory sync,
        SlotsMemory slots,
        ElectionMemory election,
        StandbyMemory standby,
        LeaderMemory leader,
        LifecycleMemory lifecycle)
        implements MemoryBuilder.With {

    public static final Memory FRESH =
            new Memory(
                    HistoryMemory.FRESH,
                    SyncMemory.FRESH,
                    SlotsMemory.FRESH,
                    ElectionMemory.FRESH,
                    StandbyMemory.FRESH,
                    LeaderMemory.FRESH,
                    LifecycleMemory.FRESH);

    public Memory inHistory(UnaryOperator<HistoryMemory> change) {
        return withHistory(change.apply(history));
    }

    public Memory inSync(UnaryOperator<SyncMemory> change) {
        return withSync(change.apply(sync));
    }

    public Memory inSlots(UnaryOperator<SlotsMemory> change) {
        return withSlots(change.apply(slots));
    }

    public Memory inElection(UnaryOperator<ElectionMemory> change) {
        return withElection(change.apply(election));
    }

    public Memory inStandby(UnaryOperator<StandbyMemory> change) {
        return withStandby(change.apply(standby));
    }

    public Memory inLeader(UnaryOperator<LeaderMemory> change) {
        return withLeader(change.apply(leader));
    }

    public Memory inLifecycle(UnaryOperator<LifecycleMemory> change) {
        return withLifecycle(change.apply(lifecycle));
    }

    /** Failed starts and their pauses matter in every role. */
    public Rejoin rejoin() {
        return standby.rejoin();
    }

    public Memory withRejoin(Rejoin rejoin) {
        return withStandby(standby.withRejoin(rejoin));
    }

    /** The planned hand-over has ended, or was given up. */
    public Memory withoutStepDown() {
        return withLeader(leader.withStepDown(Optional.empty()));
    }
}
