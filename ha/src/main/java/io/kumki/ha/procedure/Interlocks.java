package io.kumki.ha.procedure;

import io.kumki.dcs.cluster.Member;
import io.kumki.ha.election.Election;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncTakeover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What a procedure needs to change the leader or the data without an election. */
public final class Interlocks {

    private Interlocks() {}

    /** The memory without anything that was learned about the local data. */
    public static Memory forOtherData(Memory memory) {
        return Memory.FRESH
                .inLifecycle(it -> it.withBegunNanos(memory.lifecycle().begunNanos()))
                .inHistory(it -> it.withStoreTrust(memory.history().storeTrust()));
    }

    /** The members whose answers {@link #barsLeadership} needs. */
    public static List<Member> toAsk(Situation s) {
        return Election.electorate(s);
    }

    /** Why this member must not take the free leader key, however good its data is. */
    public static Optional<String> barsLeadership(Situation s) {
        boolean primary =
                OtherMembers.answers(s).values().stream()
                        .anyMatch(answer ->
                                answer instanceof PeerAnswer.Reached other && other.primary());
        if (primary || !s.yieldIsOver() || EtcdRollback.lostLeaseLeft(s).isPositive()) {
            return Optional.of("another member may still run a primary");
        }
        return s.self().unfit().or(() -> FailsafeRules.barsLeadership(s).map(Decision::reason));
    }

    /** Makes this leader the only member in the key {@code sync}, as before a promotion. */
    public static List<Action> takeSyncKey(Situation s) {
        return SyncTakeover.steps(s);
    }

    /** Forgets any earlier election, before a procedure takes the leader key. */
    public static Situation notElected(Situation s) {
        return s.withMemory(s.memory().inElection(it -> it.withElectedOn(OptionalLong.empty())));
    }

    /**
     * Whether the usual rules would make this server a primary, although it may never have been
     * compared with the others.
     */
    public static boolean holdsKeyWithoutElection(Situation s) {
        return s.iHoldKey()
                && !s.couldWrite()
                && !s.paused()
                && !s.followsRemote()
                && s.memory().election().electedOn().isEmpty()
                && s.cluster().status().writerIf(s.me()).isEmpty();
    }

    /** The next action towards a stopped server. Only a leader may take its time with a primary. */
    public static Action stop(Situation s, Optional<Duration> limit) {
        if (s.couldWrite() && !s.iHoldKey()) {
            return new Action.Fence();
        }
        return s.ongoing().isPresent()
                ? new Action.CancelOperation()
                : new Action.Start(new Operation.StepDown(limit));
    }
}
