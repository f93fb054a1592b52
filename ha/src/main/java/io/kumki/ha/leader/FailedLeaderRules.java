package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/** The leader's server is unusable, so another member takes over if one can. */
public final class FailedLeaderRules {

    private FailedLeaderRules() {}

    /** Releases the key if another member could take over; otherwise empty. */
    public static Optional<Decision> handOver(Situation s, String why) {
        List<Member> asked = OtherMembers.toAsk(s, Optional.empty());
        if (asked.isEmpty()) {
            return Optional.empty();
        }
        if (s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "recovery.asks-for-successor",
                            why,
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        // an unhealthy successor is acceptable unless this server's trouble is of the same kind
        SortedMap<MemberName, String> refusals =
                CrashRules.trouble(s).isPresent()
                        ? CrashRules.refusals(s, asked)
                        : Candidates.refusalsWithVotes(s, asked, Optional.empty(), true);
        if (refusals.size() == asked.size()) {
            return Optional.empty();
        }
        Decision gives =
                HandOverRules.givesAway(
                        s,
                        "recovery.hands-over",
                        why + ", and another member can take over",
                        Optional.empty());
        return Optional.of(withoutSwitchover(s, gives));
    }

    /**
     * Removes a due switchover, because a hand-over without loss is no longer certain. The member
     * with the most WAL takes over instead of the candidate.
     */
    private static Decision withoutSwitchover(Situation s, Decision gives) {
        FailoverRequest request = s.cluster().failover();
        boolean due =
                request.leader().filter(s.me()::equals).isPresent()
                        && !Requests.waitsForItsTime(s, request);
        if (!due) {
            return gives;
        }
        List<Action> actions = new ArrayList<>(gives.actions());
        actions.addFirst(new Action.ClearRequest(OptionalLong.of(request.modRevision())));
        return new Decision(gives.rule(), gives.reason(), actions, gives.memory(), gives.next());
    }

    /**
     * Stops the server before the key is released, because it could finish starting at any moment.
     */
    public static Decision stopsFirst(Situation s, String why, Decision handOver) {
        OptionalLong since =
                OptionalLong.of(s.memory().leader().crashedSinceNanos().orElse(s.nowNanos()));
        return handOver.questions().isEmpty()
                ? Decision.of(
                                "server.stops-to-hand-over",
                                handOver.reason(),
                                s.memory()
                                        .inLeader(it ->
                                                it.withCrashedSince(since)
                                                        .withStoppedBecause(Optional.of(why))),
                                new Action.Fence())
                        .atOnce()
                : handOver;
    }
}
