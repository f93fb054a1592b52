package io.kumki.agent.ha.election;

import static io.kumki.agent.ha.election.Election.defers;
import static io.kumki.agent.ha.election.Election.isPatient;
import static io.kumki.agent.ha.election.Election.position;
import static io.kumki.agent.ha.keys.OtherMembers.answers;
import static io.kumki.agent.ha.keys.OtherMembers.formerLeader;
import static io.kumki.agent.ha.keys.Requests.askedToStepDown;

import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.PeerAnswer;
import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.ha.slots.LogicalSlots;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.BiFunction;

/** Compares this standby with each member that answered, and defers to a better one. */
final class RivalRules {

    /** The reasons to defer to another standby that could lead, strongest first. */
    private static final List<BiFunction<Situation, Rival, Optional<Decision>>> ORDER =
            List.of(
                    // it has more data
                    RivalRules::hasLaterTimeline,
                    RivalRules::isAhead,
                    // it has the same data
                    RivalRules::keepsMoreConsumers,
                    RivalRules::isHealthier,
                    RivalRules::hasPriority);

    private RivalRules() {}

    /**
     * @param position the end of its WAL, as far as it belongs to the cluster's history
     */
    private record Rival(MemberName name, PeerAnswer.Reached answer, Lsn position) {}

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
        Lsn position =
                Candidates.inLine(s.cluster(), s.settings(), answer.timeline(), answer.position());
        Rival rival = new Rival(name, answer, position);
        return ORDER.stream().flatMap(rule -> rule.apply(s, rival).stream()).findFirst();
    }

    private static Optional<Decision> hasLaterTimeline(Situation s, Rival rival) {
        int timeline = rival.answer.timeline();
        return isLaterLine(s, timeline, s.timeline())
                        && !Candidates.isTooFarBehind(s, rival.position)
                ? defers(
                        s,
                        "election.other-has-later-timeline",
                        rival.name
                                + " is on timeline "
                                + timeline
                                + ", whose leader was lost before it published that timeline")
                : Optional.empty();
    }

    private static Optional<Decision> isAhead(Situation s, Rival rival) {
        return compare(s, rival) > 0
                ? defers(
                        s,
                        "election.other-is-ahead",
                        "Wal position of "
                                + rival.name
                                + " is ahead of my wal position by "
                                + rival.position.bytesBeyond(position(s))
                                + " bytes")
                : Optional.empty();
    }

    private static Optional<Decision> keepsMoreConsumers(Situation s, Rival rival) {
        SortedSet<String> keeps = LogicalSlots.readyOnlyAt(s, rival.answer);
        boolean samePriority =
                rival.answer.tags().failoverPriority() == s.self().tags().failoverPriority();
        return isEqual(s, rival) && samePriority && !keeps.isEmpty() && isPatient(s)
                ? defers(
                        s,
                        "election.other-keeps-consumers",
                        rival.name
                                + " has equally tolerable WAL position and logical slots ready"
                                + " that would lose something here: "
                                + String.join(", ", keeps))
                : Optional.empty();
    }

    private static Optional<Decision> isHealthier(Situation s, Rival rival) {
        Optional<String> trouble = CrashLoop.impairment(s);
        return isEqual(s, rival)
                        && trouble.isPresent()
                        && rival.answer.impaired().isEmpty()
                        && isPatient(s)
                ? defers(
                        s,
                        "election.other-is-better-off",
                        rival.name
                                + " has equally tolerable WAL position, and this member is unhealthy: "
                                + trouble.get())
                : Optional.empty();
    }

    /** For one {@code ttl} only: the rival may lack votes or be unable to reach etcd. */
    private static Optional<Decision> hasPriority(Situation s, Rival rival) {
        int mine = s.self().tags().failoverPriority();
        int theirs = rival.answer.tags().failoverPriority();
        boolean lessHealthy =
                rival.answer.impaired().isPresent() && CrashLoop.impairment(s).isEmpty();
        return isEqual(s, rival) && theirs > mine && !lessHealthy && Election.withinFirstTtl(s)
                ? defers(
                        s,
                        "election.other-has-priority",
                        rival.name
                                + " has equally tolerable WAL position and priority "
                                + theirs
                                + ", while this node has priority "
                                + mine)
                : Optional.empty();
    }

    /** Positive if the rival has more WAL than this member. */
    private static int compare(Situation s, Rival rival) {
        return isLaterLine(s, s.timeline(), rival.answer.timeline())
                ? -1
                : rival.position.compareTo(position(s));
    }

    /** The former leader gets no preference. */
    private static boolean isEqual(Situation s, Rival rival) {
        return compare(s, rival) == 0
                && !rival.answer.position().isZero()
                && formerLeader(s).filter(rival.name::equals).isEmpty();
    }

    /**
     * Whether a timeline is later than another and than the published history. Its leader was then
     * lost before publishing it. It outranks longer WAL on earlier timelines.
     */
    private static boolean isLaterLine(Situation s, int timeline, int other) {
        return !s.followsRemote()
                && other > 0
                && timeline > other
                && timeline > s.cluster().history().clusterTimeline();
    }
}
