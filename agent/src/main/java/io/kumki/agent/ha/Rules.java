package io.kumki.agent.ha;

import io.kumki.agent.ha.election.BrokenSwitchover;
import io.kumki.agent.ha.election.ElectionRules;
import io.kumki.agent.ha.fencing.FencingRules;
import io.kumki.agent.ha.fencing.IdentityRules;
import io.kumki.agent.ha.fencing.OrphanRules;
import io.kumki.agent.ha.leader.ForcedFailoverRules;
import io.kumki.agent.ha.leader.HandOverRules;
import io.kumki.agent.ha.leader.LeaderRules;
import io.kumki.agent.ha.lifecycle.BootstrapRules;
import io.kumki.agent.ha.lifecycle.DataDirectoryRules;
import io.kumki.agent.ha.lifecycle.EarlierCopyRules;
import io.kumki.agent.ha.lifecycle.KilledServerRules;
import io.kumki.agent.ha.lifecycle.OngoingRules;
import io.kumki.agent.ha.lifecycle.OperatorRules;
import io.kumki.agent.ha.lifecycle.RecoveryRules;
import io.kumki.agent.ha.lifecycle.StartingRules;
import io.kumki.agent.ha.lifecycle.StoreSilenceRules;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Rule;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.procedure.ProcedureRules;
import io.kumki.agent.ha.standby.CopyAnnouncement;
import io.kumki.agent.ha.standby.FastFailoverRules;
import io.kumki.agent.ha.standby.FollowerRules;
import java.util.List;

/**
 * The policy: one ordered list of rules. The first rule that applies decides. Rules that end a lost
 * leadership come before all rules that could wait.
 */
public final class Rules {

    private static final List<Rule> ORDER =
            List.of(
                    // no leadership without a lease
                    FencingRules::stopsWhenLeaseRanOut,
                    IdentityRules::leavesNameToAnother,
                    FencingRules::stopsWhenNamesakeLeads,
                    FencingRules::stopsWhenAnotherLeads,
                    FencingRules::stopsInheritedPromotion,
                    EarlierCopyRules::stops,
                    StoreSilenceRules::ofWriter,
                    // whose data is this
                    IdentityRules::leavesForeignCluster,
                    // a procedure: no rule above starts a server or takes the leader key
                    ProcedureRules::decide,
                    // etcd is unreachable, or has no cluster
                    StoreSilenceRules::decide,
                    IdentityRules::recordsMissingIdentifier,
                    // before any rule gives a standby its upstream
                    FastFailoverRules::readsAgainAfterVote,
                    // work under way
                    BootstrapRules::decide,
                    ForcedFailoverRules::decide,
                    EarlierCopyRules::leader,
                    OperatorRules::decide,
                    OngoingRules::decide,
                    BrokenSwitchover::onLeader,
                    // nothing to run
                    KilledServerRules::decide,
                    DataDirectoryRules::decide,
                    // a server that isn't up
                    OrphanRules::decide,
                    EarlierCopyRules::staysDown,
                    HandOverRules::handsOver,
                    RecoveryRules::decide,
                    StartingRules::decide,
                    // a server that is up
                    LeaderRules::decide,
                    FastFailoverRules::decide,
                    FollowerRules::decide,
                    ElectionRules::decide,
                    IdentityRules::waitsForLease);

    private Rules() {}

    /** Decides one turn. There is always a decision, if only to wait. */
    public static Decision decide(Situation raw) {
        Situation s = raw.withMemory(MemoryUpdate.refresh(raw));
        Decision decision =
                Rule.first(ORDER, s)
                        .orElseGet(() ->
                                Decision.of(
                                        "wait.no-rule-applies",
                                        "nothing to do in this state",
                                        s.memory()));
        return CopyAnnouncement.endedUnlessRepeated(
                ProcedureRules.withoutBarredSources(s, decision));
    }
}
