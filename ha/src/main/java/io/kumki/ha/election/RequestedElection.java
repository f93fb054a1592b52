package io.kumki.ha.election;

import static io.kumki.ha.election.Election.ask;
import static io.kumki.ha.election.Election.electorate;
import static io.kumki.ha.election.Election.isPatient;
import static io.kumki.ha.election.Election.lacksVotes;
import static io.kumki.ha.election.Election.no;
import static io.kumki.ha.election.Election.take;
import static io.kumki.ha.election.Election.withinFirstTtl;
import static io.kumki.ha.keys.OtherMembers.SOON;
import static io.kumki.ha.keys.OtherMembers.answers;
import static io.kumki.ha.keys.OtherMembers.formerLeader;
import static io.kumki.ha.keys.Requests.dueRequest;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The leader key is free, and an operator has requested a switchover or failover. */
final class RequestedElection {

    private RequestedElection() {}

    /** Empty if there is no request or it can't be served: the ordinary race follows. */
    static Optional<Decision> decide(Situation s) {
        return dueRequest(s).flatMap(request -> requested(s, request));
    }

    /** A request with or without a candidate. */
    private static Optional<Decision> requested(Situation s, FailoverRequest request) {
        if (request.candidate().filter(s.me()::equals).isPresent()) {
            if (lacksLastRecord(s, request, s.timeline(), s.position())) {
                return s.paused()
                        ? Optional.of(lacksLastRecordInPause(s))
                        : Optional.empty(); // the request can't be served: the ordinary race
            }
            return BrokenSwitchover.onCandidate(s, request)
                    .or(() -> Optional.of(takesOnRequest(s, request)));
        }
        if (request.candidate().isPresent()) {
            return leaveToCandidate(s, request, request.candidate().get());
        }
        return s.paused()
                ? Optional.of(
                        no(
                                s,
                                "election.paused",
                                "in maintenance mode only a named member takes over"))
                : Optional.empty();
    }

    private static Decision lacksLastRecordInPause(Situation s) {
        return no(
                        s,
                        "election.lacks-last-record",
                        "a switchover names this member, but it lacks the former leader's last"
                                + " records, and in maintenance mode no other member is elected."
                                + " Start the former leader, or fail over by hand")
                .after(SOON);
    }

    private static Optional<Decision> leaveToCandidate(
            Situation s, FailoverRequest request, MemberName candidate) {
        if (s.paused()) {
            return Optional.of(
                    no(s, "election.leaves-to-candidate", candidate + " is asked for").after(SOON));
        }
        if (request.leader().isPresent()
                && SyncKey.syncActive(s)
                && s.synchronousMode() == ClusterSettings.SynchronousMode.ON
                && !EtcdRollback.commitsInDoubt(s)
                && !s.cluster().sync().names(candidate)) {
            // the leader ended before it made the candidate synchronous, so that one abstains
            return Optional.empty();
        }
        Optional<Member> member = s.cluster().member(candidate);
        if (!withinFirstTtl(s) || member.isEmpty() || member.get().addresses().apiUrl().isEmpty()) {
            return Optional.empty();
        }
        if (s.peers().isEmpty()) {
            return Optional.of(
                    ask(
                            s,
                            "election.asks-everybody",
                            candidate + " is asked for",
                            withMember(electorate(s), member.get())));
        }
        PeerAnswer answer = answers(s).get(candidate);
        if (answer instanceof PeerAnswer.Unreachable && isPatient(s)) {
            return Optional.of(
                    no(
                                    s,
                                    "election.waits-for-candidate",
                                    candidate + " is asked for and hasn't answered yet")
                            .after(SOON));
        }
        boolean able =
                answer instanceof PeerAnswer.Reached reached
                        && !reached.tags().nofailover()
                        && !reached.watchdogFailed()
                        && !lacksLastRecord(s, request, reached.timeline(), reached.position());
        return able
                ? Optional.of(
                        no(s, "election.leaves-to-candidate", candidate + " is asked for and able")
                                .after(SOON))
                : Optional.empty();
    }

    /** etcd may have dropped the key by itself, so the former leader is still asked. */
    private static Decision takesOnRequest(Situation s, FailoverRequest request) {
        List<Member> formerLeader =
                electorate(s).stream()
                        .filter(member -> formerLeader(s).filter(member.name()::equals).isPresent())
                        .toList();
        boolean votes = request.leader().isPresent() && SyncKey.votesCount(s);
        List<Member> asked = votes || s.settings().failsafeMode() ? electorate(s) : formerLeader;
        if (s.peers().isEmpty() && !asked.isEmpty()) {
            return votes
                    ? ask(s, "election.asks-everybody", "this member is asked for", asked)
                    : ask(s, "election.asks-former-leader", "this member is asked for", asked);
        }
        int missing = votes ? Candidates.missingVotes(s) : 0;
        if (missing > 0) {
            return lacksVotes(s, missing);
        }
        for (Member former : formerLeader) {
            if (answers(s).get(former.name()) instanceof PeerAnswer.Reached answer
                    && answer.primary()) {
                return no(s, "election.primary-alive", former.name() + " still is a primary")
                        .after(SOON);
            }
        }
        return FailsafeRules.barsLeadership(s)
                .or(() -> request.leader().flatMap(_ -> RaceRules.waitsForFlowingWal(s)))
                .orElseGet(() ->
                        take(
                                s,
                                "election.requested",
                                "a " + request.actionName() + " names this member"));
    }

    /**
     * A switchover loses nothing, so its candidate needs all WAL that the leader published. With a
     * failover, the operator accepts a loss.
     */
    private static boolean lacksLastRecord(
            Situation s, FailoverRequest request, int timeline, Lsn position) {
        return request.leader().isPresent()
                && !s.followsRemote()
                && Ranking.lag(s.cluster(), Election.ranking(s).position(timeline, position)) > 0;
    }

    private static List<Member> withMember(List<Member> members, Member member) {
        if (members.stream().anyMatch(other -> other.name().equals(member.name()))) {
            return members;
        }
        List<Member> all = new ArrayList<>(members);
        all.add(member);
        return all;
    }
}
