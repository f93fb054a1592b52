package io.kumki.ha;

import io.kumki.ha.election.BrokenSwitchover;
import io.kumki.ha.election.ElectionRules;
import io.kumki.ha.fencing.FencingRules;
import io.kumki.ha.fencing.IdentityRules;
import io.kumki.ha.fencing.OrphanRules;
import io.kumki.ha.leader.CutOffRules;
import io.kumki.ha.leader.ForcedFailoverRules;
import io.kumki.ha.leader.HandOverRules;
import io.kumki.ha.leader.LeaderRules;
import io.kumki.ha.lifecycle.BootstrapRules;
import io.kumki.ha.lifecycle.DataDirectoryRules;
import io.kumki.ha.lifecycle.EarlierCopyRules;
import io.kumki.ha.lifecycle.KilledServerRules;
import io.kumki.ha.lifecycle.OngoingRules;
import io.kumki.ha.lifecycle.OperatorRules;
import io.kumki.ha.lifecycle.RecoveryRules;
import io.kumki.ha.lifecycle.StartingRules;
import io.kumki.ha.lifecycle.StoreSilenceRules;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Rule;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.ProcedureRules;
import io.kumki.ha.standby.CopyAnnouncement;
import io.kumki.ha.standby.FastFailoverRules;
import io.kumki.ha.standby.FollowerRules;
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
                    CutOffRules::whileHeld,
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
                    CutOffRules::leavesKeyToStandbys,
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
