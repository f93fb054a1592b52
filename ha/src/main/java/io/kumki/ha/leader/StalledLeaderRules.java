package io.kumki.ha.leader;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.election.LongVacancy;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * This member holds the leader key, and its server runs but can't commit. Another member takes over
 * after the {@linkplain Stalls#limit limit}. A server that is slow, or refuses the agent, is alive
 * and keeps the leadership.
 */
public final class StalledLeaderRules {

    /** How long a switchover waits for a server that may only be busy. */
    private static final Duration SWITCHOVER_WAITS = Duration.ofSeconds(10);

    private static final Duration SOON = Duration.ofSeconds(1);

    private StalledLeaderRules() {}

    public static Decision decide(Situation s) {
        Stall stall = Stalls.of(s).filter(Stall::blocksWrites).orElse(null);
        if (stall == null) {
            return Decision.of(
                    "leader.server-silent",
                    "the server is alive, but refuses the agent or answers slowly: this member keeps the leadership; the agent's log has the details",
                    s.memory());
        }
        Optional<Decision> switchover = answersSwitchover(s, stall);
        if (switchover.isPresent()) {
            return switchover.get();
        }
        String since = stall.described();
        if (s.paused()) {
            return keeps(s, stall, since + "; maintenance mode: this member keeps the leadership");
        }
        Duration limit = Stalls.limit(s, stall.cause());
        if (!Stalls.isOverdue(s, stall)) {
            return keeps(
                            s,
                            stall,
                            since
                                    + ": this member keeps the leadership for "
                                    + limit.toSeconds()
                                    + " s")
                    .after(Durations.shorter(s.settings().timing().loopWait(), SOON));
        }
        return FailedLeaderRules.handOver(s, since)
                .map(decision -> FailedLeaderRules.stopsFirst(s, since, decision))
                .orElseGet(() -> needsOperator(s, since));
    }

    /** The server is unusable, and no other member can take over by itself. */
    public static Decision needsOperator(Situation s, String since) {
        List<Member> asked = OtherMembers.toAsk(s, Optional.empty());
        return Decision.of(
                        "leader.needs-person",
                        since
                                + ", and no other member can take over by itself: "
                                + OtherMembers.describe(
                                        Candidates.refusalsWithVotes(
                                                s, asked, Optional.empty(), true))
                                + ". If this server only hangs, run "
                                + s.self().command("restart")
                                + ". If it is lost: "
                                + LongVacancy.FAILOVER
                                + "; or stop this agent, and the others elect a leader if they may",
                        s.memory())
                .needingOperator();
    }

    private static Decision keeps(Situation s, Stall stall, String reason) {
        return stall.cause() == Stall.Cause.SILENT
                ? Decision.of("leader.server-silent", reason, s.memory())
                : Decision.of("leader.cannot-commit", reason, s.memory()).asWarning();
    }

    /** A switchover loses nothing, so it needs a server that can be stopped cleanly. */
    private static Optional<Decision> answersSwitchover(Situation s, Stall stall) {
        FailoverRequest request = s.cluster().failover();
        boolean due =
                request.leader().filter(s.me()::equals).isPresent()
                        && !Requests.waitsForItsTime(s, request);
        if (!due || stall.age().compareTo(SWITCHOVER_WAITS) <= 0) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                        "switchover.refused",
                        stall.described()
                                + ", so it can't be stopped without a loss. A failover may lose"
                                + " the last commits: kumkictl failover --candidate NAME",
                        s.memory(),
                        new Action.ClearRequest(OptionalLong.of(request.modRevision()))));
    }
}
