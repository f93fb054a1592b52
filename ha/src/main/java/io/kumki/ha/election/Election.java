package io.kumki.ha.election;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.FailedPromotions;
import io.kumki.ha.sync.SyncTakeover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The facts and decisions that all rules of an election share. */
public final class Election {

    private Election() {}

    static Ranking ranking(Situation s) {
        return new Ranking(s.cluster(), s.settings());
    }

    static Duration vacantFor(Situation s) {
        return s.since(s.memory().election().vacancy().orElseThrow().sinceNanos());
    }

    static boolean withinFirstTtl(Situation s) {
        return vacantFor(s).compareTo(s.settings().timing().ttl()) < 0;
    }

    /** The end of the local WAL, as far as it belongs to the cluster's history. */
    static Lsn position(Situation s) {
        return ranking(s).position(s.timeline(), s.position());
    }

    /** Leaves the key alone until the next regular turn. */
    static Optional<Decision> abstains(Situation s, String rule, String reason) {
        return Optional.of(no(s, rule, reason));
    }

    /** Leaves the key alone, and checks again soon. */
    static Optional<Decision> defers(Situation s, String rule, String reason) {
        return Optional.of(no(s, rule, reason).after(OtherMembers.SOON));
    }

    static boolean isPatient(Situation s) {

        return vacantFor(s).compareTo(Ranking.PATIENCE) < 0;
    }

    /** The members to ask: all known ones that may lead, and always the former leader. */
    public static List<Member> electorate(Situation s) {
        return OtherMembers.everKnown(s, s.settings().failsafeMode()).values().stream()
                .filter(member -> member.addresses().apiUrl().isPresent())
                .filter(member ->
                        !member.tags().nofailover()
                                || FailsafeRules.names(s, member.name())
                                || OtherMembers.formerLeader(s)
                                        .filter(member.name()::equals)
                                        .isPresent())
                .toList();
    }

    static Decision ask(Situation s, String rule, String reason, List<Member> members) {
        return Decision.of(rule, reason, s.memory(), new Action.AskMembers(members));
    }

    static Decision take(Situation s, String rule, String reason) {
        Memory memory =
                s.memory()
                        .inElection(it ->
                                it.withElectedOn(OptionalLong.of(s.cluster().sync().modRevision())))
                        .inLeader(it -> it.withPromotions(FailedPromotions.electedBy(s)));
        return Decision.of(
                        rule,
                        reason,
                        memory,
                        new Action.AcquireLeadership(SyncTakeover.claimWithLeaderKey(s)))
                .atOnce();
    }

    static Decision no(Situation s, String rule, String reason) {
        return Decision.of(rule, reason, s.memory());
    }

    static Decision lacksVotes(Situation s, int missing) {
        return no(
                        s,
                        "election.lacks-votes",
                        "this member needs "
                                + missing
                                + (missing == 1 ? " more vote" : " more votes")
                                + ". A synchronous standby votes if it has no more WAL"
                                + " and has stopped confirming commits")
                .after(OtherMembers.SOON);
    }
}
