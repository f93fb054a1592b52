package io.kumki.ha.lifecycle;

import io.kumki.ha.election.LongVacancy;
import io.kumki.ha.leader.FailedLeaderRules;
import io.kumki.ha.leader.SlowRecovery;
import io.kumki.ha.leader.StalledLeaderRules;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.RejoinRules;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** The server's process is there but doesn't accept connections: it recovers, or it is stopping. */
public final class StartingRules {

    private static final Duration AGAIN = Duration.ofMillis(500);

    /** No event shows that a postmaster has restarted its processes, and most do so quickly. */
    private static final Duration AFTER_CRASH = Duration.ofMillis(200);

    private StartingRules() {}

    public static Optional<Decision> decide(Situation s) {
        LocalServer.Postmaster postmaster = s.server().postmaster();
        if (postmaster != LocalServer.Postmaster.STARTING
                && postmaster != LocalServer.Postmaster.STOPPING) {
            return Optional.empty();
        }
        boolean stopping = postmaster == LocalServer.Postmaster.STOPPING;
        Memory memory =
                s.iHoldKey() && s.memory().leader().crashedSinceNanos().isEmpty()
                        ? s.memory()
                                .inLeader(it -> it.withCrashedSince(OptionalLong.of(s.nowNanos())))
                        : s.memory();
        Situation known = s.withMemory(memory);
        if (s.iHoldKey() && !s.paused()) {
            Duration waited = s.since(memory.leader().crashedSinceNanos().getAsLong());
            Duration limit =
                    memory.leader().startLimit().orElse(s.settings().primaryStartTimeout());
            if (waited.compareTo(limit) > 0) {
                Optional<Decision> handOver = FailedLeaderRules.handOver(known, since(waited));
                return handOver.map(decision ->
                                FailedLeaderRules.stopsFirst(known, since(waited), decision))
                        .or(() ->
                                Optional.of(
                                        StalledLeaderRules.needsOperator(known, since(waited))));
            }
            Optional<Decision> quicker = SlowRecovery.handsOver(known);
            if (quicker.isPresent()) {
                return quicker;
            }
        }
        boolean follows = s.otherLeads() || s.iHoldKey() && s.followsRemote();
        if (follows && !s.paused() && !stopping) {
            Optional<Decision> stuck = RejoinRules.stuckInStart(s);
            if (stuck.isPresent()) {
                return stuck;
            }
        }
        Decision waits =
                Decision.of(
                                stopping ? "server.stopping" : "server.starting",
                                stopping
                                        ? "the server is shutting down"
                                        : "the server doesn't accept connections yet",
                                memory)
                        .after(justCrashed(known) ? AFTER_CRASH : AGAIN);
        return Optional.of(s.vacant() ? LongVacancy.explained(s, waits) : waits);
    }

    private static String since(Duration waited) {
        return "the server hasn't come up for " + waited.toSeconds() + " s";
    }

    private static boolean justCrashed(Situation s) {
        return s.memory().leader().crashedSinceNanos().stream()
                .anyMatch(since -> s.since(since).toSeconds() < 2);
    }
}
