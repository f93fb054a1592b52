package io.kumki.agent.ha;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The policy: one ordered list of rules. The first rule that applies decides. Rules that end a lost
 * leadership come before all rules that could wait.
 */
public final class Rules {

    /** A small pure function that answers, or passes. */
    @FunctionalInterface
    interface Rule extends Function<Situation, Optional<Decision>> {}

    private static final List<Rule> ORDER =
            List.of(
                    // no leadership without a lease
                    FencingRules::stopsWhenLeaseRanOut,
                    IdentityRules::leavesNameToAnother,
                    FencingRules::stopsWhenNamesakeLeads,
                    FencingRules::stopsWhenAnotherLeads,
                    FencingRules::stopsInheritedPromotion,
                    EarlierCopyRules::stops,
                    StoreSilenceRules::decide,
                    // whose data is this
                    IdentityRules::leavesForeignCluster,
                    IdentityRules::recordsMissingIdentifier,
                    // work under way
                    BootstrapRules::decide,
                    ForcedFailoverRules::decide,
                    EarlierCopyRules::leader,
                    OperatorRules::decide,
                    OngoingRules::decide,
                    BrokenSwitchover::onLeader,
                    // nothing to run
                    DataDirectoryRules::decide,
                    // a server that isn't up
                    OrphanRules::decide,
                    EarlierCopyRules::staysDown,
                    HandOverRules::handsOver,
                    RecoveryRules::decide,
                    StartingRules::decide,
                    // a server that is up
                    LeaderRules::decide,
                    FollowerRules::decide,
                    ElectionRules::decide,
                    IdentityRules::waitsForLease);

    private Rules() {}

    /** Decides one turn. There is always a decision, if only to wait. */
    public static Decision decide(Situation raw) {
        Situation s = raw.withMemory(MemoryUpdate.refresh(raw));
        Decision decision =
                first(ORDER, s)
                        .orElseGet(() ->
                                Decision.of(
                                        "wait.no-rule-applies",
                                        "nothing to do in this state",
                                        s.memory()));
        return CopyAnnouncement.endedUnlessRepeated(decision);
    }

    /** The decision of the first rule that applies. */
    static Optional<Decision> first(List<Rule> rules, Situation s) {
        for (Rule rule : rules) {
            Optional<Decision> decision = rule.apply(s);
            if (decision.isPresent()) {
                return decision;
            }
        }
        return Optional.empty();
    }
}
