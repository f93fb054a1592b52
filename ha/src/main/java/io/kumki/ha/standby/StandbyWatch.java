package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyMemory;
import java.time.Duration;
import java.util.OptionalLong;

/** Follows the local standby's progress from turn to turn. */
public final class StandbyWatch {

    private static final Duration READERS_LIMIT = Duration.ofSeconds(2);

    /** After this time, a standby that can't connect keeps PostgreSQL's slower pace. */
    private static final Duration EAGER = Duration.ofSeconds(30);

    private StandbyWatch() {}

    /** Whether the standby only pauses between two attempts, although its leader is back. */
    public static boolean mayReconnect(Situation s) {
        return s.otherLeads()
                && s.cluster()
                        .leaderMember()
                        .filter(leader -> leader.status().running() && leader.status().primary())
                        .isPresent()
                && s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && standby.receiver().isEmpty()
                && s.memory().rejoin().stalledSinceNanos().stream()
                        .anyMatch(since -> s.since(since).compareTo(EAGER) < 0);
    }

    /**
     * Whether the cluster waits for this standby's replay. PostgreSQL connects to a new or
     * restarted primary only after replaying what it has, and an upgrade needs the last checkpoint
     * replayed.
     */
    public static boolean replayIsOverdue(Situation s) {
        boolean needed =
                s.cluster().procedure().isPresent()
                        || s.cluster()
                                .leaderMember()
                                .filter(leader -> leader.status().running())
                                .isPresent();
        return needed
                && !s.paused()
                && s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && standby.receiver().filter(LocalServer.Receiver::streaming).isEmpty()
                && standby.receivedLsn().compareTo(standby.replayedLsn()) > 0
                && s.since(s.memory().rejoin().stalledSinceNanos().orElse(s.nowNanos()))
                                .compareTo(READERS_LIMIT)
                        > 0;
    }

    public static StandbyMemory observe(Situation s) {
        return s.memory()
                .standby()
                .withDetached(s.memory().standby().detached() && s.server().running())
                .withStandstill(StandstillCheck.look(s))
                .withRejoin(rejoin(s, Comparison.withoutStalePause(s, s.memory().rejoin())));
    }

    private static Rejoin rejoin(Situation s, Rejoin rejoin) {
        if (s.server().primary()) {
            return Rejoin.FRESH;
        }
        // a late promotion may have come and gone between two looks
        boolean wrote =
                s.server()
                        .control()
                        .filter(control -> control.state().unclean() && !control.standbySignal())
                        .isPresent();
        if (wrote && !s.server().standby() && rejoin.verdict().isPresent()) {
            return rejoin.withoutVerdict();
        }
        if (s.server().postmaster() == LocalServer.Postmaster.STARTING) {
            return waitsForStream(s, rejoin);
        }
        if (!(s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby)) {
            return rejoin;
        }
        // a match says nothing about a later timeline, or about WAL past the fork
        boolean moved =
                (rejoin.timelineLast() != 0 && standby.timeline() > rejoin.timelineLast())
                        || passedFork(s, standby, rejoin.replayedLast());
        boolean matched = rejoin.verdict().filter(Comparison::isMatch).isPresent();
        Rejoin current = moved && matched ? rejoin.withoutVerdict() : rejoin;
        return ofStandby(s, standby, current).withTimelineSeen(standby.timeline());
    }

    private static boolean passedFork(Situation s, LocalServer.Answer.Standby standby, Lsn before) {
        Lsn replayed = standby.replayedLsn();
        Lsn shared = new Ranking(s.cluster(), s.settings()).position(standby.timeline(), replayed);
        return before.compareTo(shared) <= 0 && shared.compareTo(replayed) < 0;
    }

    private static Rejoin ofStandby(
            Situation s, LocalServer.Answer.Standby standby, Rejoin rejoin) {
        boolean streams = standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        // a WAL receiver briefly reports "streaming" before each error about missing WAL
        boolean stands =
                StandstillCheck.look(s)
                        .filter(still -> still.sinceNanos() < s.nowNanos())
                        .isPresent();
        if (streams && !stands) {
            // while it streams from the wrong upstream, the last comparison remains valid
            return s.surelyFollowsTarget()
                    ? Rejoin.FRESH.withRetryAtNanos(rejoin.retryAtNanos())
                    : rejoin.withStalledSince(OptionalLong.empty());
        }
        // a running comparison may have read an earlier position
        boolean compares =
                s.ongoing().filter(it -> it.operation() instanceof Operation.Assess).isPresent();
        Rejoin looked = compares ? rejoin : rejoin.withReplayedLast(standby.replayedLsn());
        boolean progress =
                rejoin.stalledSinceNanos().isPresent()
                        && standby.replayedLsn().compareTo(rejoin.replayedLast()) > 0;
        return waitsForStream(
                s, progress ? looked.withStalledSince(OptionalLong.of(s.nowNanos())) : looked);
    }

    /**
     * Records when progress stopped. A standby that still replays local or archived segments isn't
     * stalled, even after hours.
     */
    private static Rejoin waitsForStream(Situation s, Rejoin rejoin) {
        boolean remote = s.iHoldKey() && s.followsRemote() && Following.reference(s).isPresent();
        boolean hasUpstream = (s.otherLeads() || remote) && !s.self().tags().nostream();
        if (!hasUpstream) {
            return rejoin.withStalledSince(OptionalLong.empty());
        }
        boolean early = s.otherLeads() && s.leaderAwaitsPromotion();
        return rejoin.stalledSinceNanos().isPresent() && !early
                ? rejoin
                : rejoin.withStalledSince(OptionalLong.of(s.nowNanos()));
    }
}
