package io.kumki.ha.election;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An election after etcd was rolled back ({@code StoreTrust}). The sync key no longer shows which
 * member has every acknowledged commit. So all members that were ever known must answer, and none
 * may have more. A later timeline outranks longer WAL, which may have diverged. The former leader
 * may also continue until its lease ends, although etcd has lost that lease.
 */
final class RollbackElection {

    private static final Duration SOON = Duration.ofMillis(250);

    private RollbackElection() {}

    /** Why this member may not run for leader; empty if nothing of this keeps it from that. */
    static Optional<Decision> barsLeadership(Situation s, LocalServer.Answer own) {
        boolean commits = EtcdRollback.commitsInDoubt(s) && !Requests.askedForByHand(s);
        Duration lease = EtcdRollback.lostLeaseLeft(s);
        if (!commits && lease.isZero()) {
            return Optional.empty();
        }
        if (commits && !RollbackMark.is(s.cluster().sync())) {
            return waits(
                    s,
                    "election.set-back-marks",
                    "etcd was rolled back: first the key \"sync\" must record the rollback and the members");
        }
        SortedMap<MemberName, Member> others = others(s);
        List<Member> asked =
                others.values().stream()
                        .filter(member -> member.addresses().apiUrl().isPresent())
                        .toList();
        if (s.peers().isEmpty() && !asked.isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "election.set-back-asks",
                            "etcd was rolled back: asking every member how much WAL it has",
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        SortedMap<MemberName, String> reasons = new TreeMap<>();
        for (MemberName name : others.keySet()) {
            mayLead(answer(s, name))
                    .or(() -> commits ? mayHaveMore(s, own, answer(s, name)) : Optional.empty())
                    .ifPresent(why -> reasons.put(name, why));
        }
        if (reasons.isEmpty()) {
            return Optional.empty();
        }
        return commits
                ? waits(
                        s,
                        "election.set-back-waits",
                        "etcd was rolled back (restored from a backup?), so the key \"sync\" may name"
                                + " a member that lacks acknowledged commits, and others may have more"
                                + " than this member: "
                                + OtherMembers.describe(reasons)
                                + ". If this lasts: kumkictl failover --candidate with the member that"
                                + " has the most WAL on the latest timeline")
                : waits(
                        s,
                        "election.set-back-lease",
                        "etcd was rolled back, and another member may lead for up to "
                                + lease.toMillis()
                                + " ms by a lease that etcd has lost: "
                                + OtherMembers.describe(reasons));
    }

    private static Optional<Decision> waits(Situation s, String rule, String reason) {
        return Optional.of(Decision.of(rule, reason, s.memory()).after(SOON));
    }

    /** All other members that are known now, or were known before the rollback. */
    private static SortedMap<MemberName, Member> others(Situation s) {
        SortedMap<MemberName, Member> others = new TreeMap<>();
        RollbackMark.voters(s.cluster().sync())
                .forEach(name -> others.put(name, Member.nameOnly(name)));
        s.memory().history().storeTrust().doubt().ifPresent(doubt -> others.putAll(doubt.known()));
        others.putAll(OtherMembers.everKnown(s, true));
        others.remove(s.me());
        return others;
    }

    private static PeerAnswer answer(Situation s, MemberName name) {
        return s.peers()
                .orElse(new TreeMap<>())
                .getOrDefault(name, new PeerAnswer.Unreachable("its REST address isn't known"));
    }

    private static Optional<String> mayLead(PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.Unreachable(String why) -> Optional.of("not reachable: " + why);
            case PeerAnswer.NoPosition(ServerState state, ServerRole _, _) ->
                    Optional.of("its server is \"" + state + "\"");
            case PeerAnswer.Reached reached ->
                    reached.primary() ? Optional.of("it is a primary") : Optional.empty();
        };
    }

    private static Optional<String> mayHaveMore(
            Situation s, LocalServer.Answer own, PeerAnswer answer) {
        // A former primary has all of its timeline, and the member that began a later one must
        // answer too.
        boolean demoted = s.server().control().filter(LocalServer.ControlData::demoted).isPresent();
        if (demoted
                && answer instanceof PeerAnswer.Reached behind
                && behind.timeline() > 0
                && behind.timeline() < s.timeline()) {
            return Optional.empty();
        }
        if (!(answer instanceof PeerAnswer.Reached other)
                || !other.complete()
                || other.timeline() == 0) {
            return Optional.of("it hasn't reported the end of its WAL");
        }
        boolean ahead =
                switch (own) {
                    case LocalServer.Answer.Standby standby ->
                            other.timeline() == standby.timeline()
                                    ? other.position().compareTo(standby.position()) > 0
                                    : other.timeline() > standby.timeline();
                    // the others have their part of its timeline from it
                    case LocalServer.Answer.Primary primary ->
                            other.timeline() > primary.timeline();
                };
        return ahead
                ? Optional.of("it has " + other.position() + " of timeline " + other.timeline())
                : Optional.empty();
    }
}
