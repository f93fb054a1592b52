package io.kumki.ha.election;

import static io.kumki.ha.election.Election.defers;
import static io.kumki.ha.election.Election.position;
import static io.kumki.ha.keys.OtherMembers.answers;
import static io.kumki.ha.keys.OtherMembers.formerLeader;
import static io.kumki.ha.keys.Requests.askedToStepDown;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.slots.LogicalSlots;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Compares this standby with each member that answered, and defers to a better one. */
final class RivalRules {

    private RivalRules() {}

    static Optional<Decision> decide(Situation s) {
        for (Map.Entry<MemberName, PeerAnswer> entry : answers(s).entrySet()) {
            if (entry.getValue() instanceof PeerAnswer.Reached answer) {
                Optional<Decision> decision = against(s, entry.getKey(), answer);
                if (decision.isPresent()) {
                    return decision;
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<Decision> against(
            Situation s, MemberName name, PeerAnswer.Reached answer) {
        if (answer.primary()) {
            return defers(s, "election.primary-alive", name + " still is a primary");
        }
        if (askedToStepDown(s).filter(name::equals).isPresent()
                || answer.foreignTimeline().isPresent()
                || !Candidates.couldLead(s, name, answer)) {
            return Optional.empty();
        }
        return Election.ranking(s)
                .advantage(rival(s, name, answer), local(s), Election.vacantFor(s))
                .flatMap(advantage -> defersTo(s, name, answer, advantage));
    }

    private static Ranking.Standby rival(Situation s, MemberName name, PeerAnswer.Reached answer) {
        return new Ranking.Standby(
                answer.timeline(),
                answer.position(),
                answer.tags().failoverPriority(),
                answer.impaired().or(() -> unfit(s, name)).isPresent(),
                logicalSlots(s, slot -> answer.readySlots().contains(slot)).size(),
                formerLeader(s).filter(name::equals).isPresent(),
                s.cluster().siteOf(name));
    }

    private static Ranking.Standby local(Situation s) {
        return new Ranking.Standby(
                s.timeline(),
                s.position(),
                s.self().tags().failoverPriority(),
                weakness(s).isPresent(),
                logicalSlots(s, slot -> isReady(s, slot)).size(),
                formerLeader(s).filter(s.me()::equals).isPresent(),
                s.self().site());
    }

    private static Optional<Decision> defersTo(
            Situation s, MemberName name, PeerAnswer.Reached rival, Ranking.Advantage advantage) {
        return switch (advantage) {
            case LATER_TIMELINE ->
                    defers(
                            s,
                            "election.other-has-later-timeline",
                            name
                                    + " is on timeline "
                                    + rival.timeline()
                                    + ", whose leader was lost before it published that timeline");
            case MORE_WAL ->
                    defers(
                            s,
                            "election.other-is-ahead",
                            "Wal position of "
                                    + name
                                    + " is ahead of my wal position by "
                                    + Election.ranking(s)
                                            .position(rival.timeline(), rival.position())
                                            .bytesBeyond(position(s))
                                    + " bytes");
            case MORE_READY_SLOTS ->
                    defers(
                            s,
                            "election.other-keeps-consumers",
                            name
                                    + " has equally tolerable WAL position and logical slots ready"
                                    + " that would lose something here: "
                                    + String.join(", ", readyOnlyAt(s, rival)));
            case BETTER_HEALTH ->
                    defers(
                            s,
                            "election.other-is-better-off",
                            name
                                    + " has equally tolerable WAL position, and this member is unhealthy: "
                                    + weakness(s).orElseThrow());
            case LEADERS_SITE ->
                    defers(
                            s,
                            "election.other-is-in-leaders-site",
                            name
                                    + " has as much WAL, and is in the last leader's site, "
                                    + s.cluster().status().currentSite().orElseThrow());
            case HIGHER_PRIORITY ->
                    defers(
                            s,
                            "election.other-has-priority",
                            name
                                    + " has equally tolerable WAL position and priority "
                                    + rival.tags().failoverPriority()
                                    + ", while this node has priority "
                                    + s.self().tags().failoverPriority());
        };
    }

    private static List<String> readyOnlyAt(Situation s, PeerAnswer.Reached rival) {
        return logicalSlots(s, slot -> rival.readySlots().contains(slot) && !isReady(s, slot));
    }

    private static boolean isReady(Situation s, String slot) {
        return s.server().slotsReady().getOrDefault(slot, false);
    }

    private static List<String> logicalSlots(Situation s, Predicate<String> condition) {
        return LogicalSlots.names(s).stream().filter(condition).toList();
    }

    private static Optional<String> weakness(Situation s) {
        return CrashLoop.impairment(s).or(() -> unfit(s, s.me()));
    }

    /** From the member's key, so that all members compare the same. */
    private static Optional<String> unfit(Situation s, MemberName name) {
        return s.cluster().member(name).flatMap(Member::unfit);
    }
}
