package io.kumki.agent.node;

import io.kumki.agent.lease.FailsafePromise;
import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.lease.NameWatch;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.MemberName;

/** What this member holds, runs or has promised beyond one turn. Each part owns its own state. */
record Commitments(
        LeaseKeeper lease,
        NameWatch names,
        FailsafePromise promise,
        OperationRunner operations,
        CommandDesk commands,
        RestartSchedule restarts,
        EndingLimit ending) {

    /** The commitments of an agent that has just started. */
    static Commitments none(
            MemberName me, ClusterStore store, OperationRunner operations, LoopClock clock) {
        LeaseKeeper lease = new LeaseKeeper(store, me);
        return new Commitments(
                lease,
                new NameWatch(me, lease),
                new FailsafePromise(),
                operations,
                new CommandDesk(),
                new RestartSchedule(me),
                new EndingLimit(clock));
    }
}
