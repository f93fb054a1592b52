package io.kumki.agent.ha;

import io.kumki.agent.ha.election.Election;
import io.kumki.agent.ha.fencing.FailsafeRules;
import io.kumki.agent.ha.fencing.FencingRules;
import io.kumki.agent.ha.fencing.IdentityRules;
import io.kumki.agent.ha.keys.EtcdRollback;
import io.kumki.agent.ha.keys.OtherMembers;
import io.kumki.agent.ha.lifecycle.ShutdownRules;
import io.kumki.agent.ha.lifecycle.StoreSilenceRules;
import io.kumki.agent.ha.model.Action;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Memory;
import io.kumki.agent.ha.model.PeerAnswer;
import io.kumki.agent.ha.model.Rule;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.sync.SyncTakeover;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.Optional;

/** The parts of the policy that also bind a restore, while it decides instead of {@link Rules}. */
public final class Interlocks {

    private static final List<Rule> PROTECTIONS =
            List.of(
                    FencingRules::stopsWhenLeaseRanOut,
                    IdentityRules::leavesNameToAnother,
                    FencingRules::stopsWhenNamesakeLeads,
                    FencingRules::stopsWhenAnotherLeads,
                    s -> s.couldWrite() ? StoreSilenceRules.decide(s) : Optional.empty(),
                    s -> s.etcdSilent() ? Optional.empty() : IdentityRules.leavesForeignCluster(s),
                    s -> s.endingAsked() ? ShutdownRules.decide(s) : Optional.empty());

    private Interlocks() {}

    /** The situation with this turn's observations in its memory. */
    public static Situation refreshed(Situation raw) {
        return raw.withMemory(MemoryUpdate.refresh(raw));
    }

    /** Fencing, identity and the end of the agent. None of these starts a server. */
    public static Optional<Decision> protection(Situation s) {
        return Rule.first(PROTECTIONS, s);
    }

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
}
