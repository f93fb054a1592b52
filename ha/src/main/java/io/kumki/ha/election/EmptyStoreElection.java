package io.kumki.ha.election;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An election in which etcd has no trace of an earlier leader, and this agent didn't see it lose
 * its keys ({@link RollbackElection} covers that). Only the local data can show which member led.
 *
 * <p>A standby can't tell a lost primary from a late one, so it waits. A former primary may have
 * handed over before it stopped. So it first waits one {@code ttl} for the members that it has
 * slots for.
 */
final class EmptyStoreElection {

    private static final String RULE = "identity.standby-waits-for-primary";

    private EmptyStoreElection() {}

    static Optional<Decision> barsLeadership(Situation s) {
        if (!applies(s) || !(s.server().answer().orElse(null) instanceof Answer.Standby standby)) {
            return Optional.empty();
        }
        if (s.server().control().filter(LocalServer.ControlData::demoted).isEmpty()) {
            return Election.abstains(
                    s,
                    RULE,
                    "etcd doesn't show which member led last, and this server is a standby. Start the member with the primary");
        }
        if (!Election.withinFirstTtl(s)) {
            return Optional.empty();
        }
        List<Member> others = Election.electorate(s);
        if (s.peers().isEmpty() && !others.isEmpty()) {
            return Optional.of(
                    Election.ask(s, "election.asks-everybody", "the leader key is free", others));
        }
        SortedSet<String> missing = missing(s, standby, others);
        return missing.isEmpty()
                ? Optional.empty()
                : Election.defers(
                        s,
                        RULE,
                        "etcd doesn't show which member led last, so this former primary waits up to one ttl for "
                                + String.join(", ", missing));
    }

    private static boolean applies(Situation s) {
        boolean neverLed =
                s.cluster().config().isEmpty()
                        && s.cluster().status().leaderLsn().isEmpty()
                        && !s.cluster().sync().active()
                        && s.memory().history().storeTrust().doubt().isEmpty();
        return (neverLed || s.cluster().systemIdentifier().isEmpty())
                && !s.followsRemote()
                && !Requests.askedForByHand(s);
    }

    /**
     * The members that may have led, and haven't reported their WAL, by the names of their slots.
     */
    private static SortedSet<String> missing(
            Situation s, Answer.Standby standby, List<Member> asked) {
        SortedSet<String> missing = new TreeSet<>();
        standby.slots().stream()
                .filter(slot -> !slot.logical() && slot.mark() != Slot.Mark.PLACEHOLDER)
                .forEach(slot -> missing.add(slot.name()));
        if (!s.self().slots().used()
                || s.settings().memberSlotsTtl().isZero()
                || s.self().tags().nostream()) {
            missing.add("members that it has no slots for");
        }
        s.cluster().members().keySet().forEach(name -> missing.remove(SlotNames.of(name)));
        for (Member member : asked) {
            boolean reported =
                    OtherMembers.answers(s).get(member.name()) instanceof PeerAnswer.Reached;
            if (!reported && !member.status().role().is(ServerRole.UNINITIALIZED)) {
                missing.add(SlotNames.of(member.name()));
            }
        }
        return missing;
    }
}
