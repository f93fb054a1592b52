package io.kumki.agent.ha.leader;

import io.kumki.agent.ha.election.Candidates;
import io.kumki.agent.ha.election.LongVacancy;
import io.kumki.agent.ha.keys.OtherMembers;
import io.kumki.agent.ha.keys.Requests;
import io.kumki.agent.ha.model.Action;
import io.kumki.agent.ha.model.Decision;
import io.kumki.agent.ha.model.Durations;
import io.kumki.agent.ha.model.Situation;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * This member holds the leader key, and its server runs and gives no answer: its disk may be gone,
 * or its processes were stopped. Clients get no answer either. So another member takes over when
 * the server has been silent for as long as it might take to start. A server that refuses to answer
 * is alive, and keeps the leadership.
 */
public final class SilentLeaderRules {

    /** One slow observation proves nothing, even with a {@code primary_start_timeout} of 0. */
    private static final Duration SHORTEST_LIMIT = Duration.ofSeconds(10);

    /** How long a switchover waits for a server that may only be busy. */
    private static final Duration SWITCHOVER_WAITS = Duration.ofSeconds(10);

    private static final Duration SOON = Duration.ofSeconds(1);

    private SilentLeaderRules() {}

    public static Decision decide(Situation s) {
        if (!s.server().silent()) {
            return keeps(
                    s,
                    "the server refuses the agent's connection, so it is alive: this member keeps"
                            + " the leadership; the agent's log names the error");
        }
        Duration silent = s.since(s.memory().leader().crashedSinceNanos().orElse(s.nowNanos()));
        Optional<Decision> switchover = answersSwitchover(s, silent);
        if (switchover.isPresent()) {
            return switchover.get();
        }
        String since = "the server runs and hasn't answered for " + silent.toSeconds() + " s";
        if (s.paused()) {
            return keeps(s, since + "; maintenance mode: this member keeps the leadership");
        }
        Duration limit = Durations.longer(s.settings().primaryStartTimeout(), SHORTEST_LIMIT);
        if (silent.compareTo(limit) <= 0) {
            return keeps(
                            s,
                            since
                                    + ": this member keeps the leadership for "
                                    + limit.toSeconds()
                                    + " s")
                    .after(Durations.shorter(s.settings().timing().loopWait(), SOON));
        }
        return FailedLeaderRules.handOver(s, since)
                .map(decision -> FailedLeaderRules.stopsFirst(s, decision))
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

    private static Decision keeps(Situation s, String reason) {
        return Decision.of("leader.server-silent", reason, s.memory());
    }

    /** A switchover loses nothing, so it needs a server that can be stopped cleanly. */
    private static Optional<Decision> answersSwitchover(Situation s, Duration silent) {
        FailoverRequest request = s.cluster().failover();
        boolean due =
                request.leader().filter(s.me()::equals).isPresent()
                        && !Requests.waitsForItsTime(s, request);
        if (!due || silent.compareTo(SWITCHOVER_WAITS) <= 0) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                        "switchover.refused",
                        "the server hasn't answered for "
                                + silent.toSeconds()
                                + " s, so it can't be stopped without a loss. A failover may lose"
                                + " the last commits: kumkictl failover --candidate NAME",
                        s.memory(),
                        new Action.ClearRequest(OptionalLong.of(request.modRevision()))));
    }
}
