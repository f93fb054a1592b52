package io.kumki.ha.lifecycle;

import static io.kumki.ha.RulesTest.DIVERGED;
import static io.kumki.ha.RulesTest.FITS;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stoppedLeader;
import static io.kumki.ha.RulesTest.stoppedStandby;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Rejoin;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** Servers that are down, crash or start. */
public final class RecoveryRows {

    private RecoveryRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(recovery(), crashLoops(), starting()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> recovery() {
        return Stream.of(
                row(
                        "a switchover finds the server stopped cleanly, with primary_start_timeout 0",
                        leader().stopped(ClusterState.SHUT_DOWN, false)
                                .set("primary_start_timeout", 0)
                                .request("n1", "", "")
                                .heard("n2", peer(900)),
                        "recovery.restarts-crashed-primary"),
                row("holder crashed", stoppedLeader(), "recovery.restarts-crashed-primary"),
                row(
                        "required watchdog lost",
                        stoppedLeader().unguarded("no device"),
                        "recovery.unguarded-gives-up-lead"),
                row(
                        "tried a moment ago",
                        stoppedLeader()
                                .rejoining(r -> r.withStart(1, OptionalLong.of(Situations.NOW + 1)))
                                .heardNobody(),
                        "recovery.restarts-crashed-primary-again"),
                row(
                        "limit zero",
                        stoppedLeader().set("primary_start_timeout", 0),
                        "recovery.asks-for-successor"),
                row(
                        "limit 0, but it was shut down cleanly",
                        leader().stopped(ClusterState.SHUT_DOWN, false)
                                .set("primary_start_timeout", 0),
                        "recovery.restarts-crashed-primary"),
                row(
                        "limit reached",
                        stoppedLeader().crashedFor(ofSeconds(300)),
                        "recovery.restarts-crashed-primary"),
                row(
                        "limit over",
                        stoppedLeader().crashedFor(ofSeconds(301)).heard("n2", peer(1000)),
                        "recovery.hands-over"),
                row(
                        "limit over, no member can",
                        stoppedLeader().crashedFor(ofSeconds(301)).heardNobody(),
                        "recovery.restarts-crashed-primary"),
                row(
                        "holder is a standby",
                        leader().stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true),
                        "recovery.holder-starts-standby"),
                row(
                        "holder is a standby, tried",
                        leader().stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true)
                                .rejoining(
                                        r -> r.withStart(1, OptionalLong.of(Situations.NOW + 1))),
                        "recovery.holder-starts-standby-again"),
                row("holder in pause", stoppedLeader().paused(), "pause.stopped-leader-gives-up"),
                row("in pause", stoppedStandby().paused(), "pause.leaves-server-stopped"),
                row(
                        "in pause, stopped for a switchover",
                        stoppedStandby().paused().yields(ofSeconds(-9)),
                        "rejoin.starts-standby"),
                row(
                        "in pause, rewound",
                        stoppedStandby()
                                .paused()
                                .rejoining(r -> r.withRewind(0, true, OptionalLong.empty())),
                        "rejoin.starts-standby"),
                row("alone", stoppedStandby().vacant(), "recovery.starts-for-election"),
                row(
                        "alone after a hand-over",
                        stoppedStandby().vacant().yields(ofSeconds(1)),
                        "recovery.waits-for-successor"),
                row(
                        "tried a moment ago",
                        stoppedStandby()
                                .rejoining(
                                        r -> r.withStart(1, OptionalLong.of(Situations.NOW + 1))),
                        "recovery.waits-to-retry"));
    }

    private static Stream<Arguments> crashLoops() {
        PeerAnswer better = peer(1000);
        PeerAnswer asBad = peer(1000).withImpaired(Optional.of("its server crashed 3 times"));
        var noSpace = Health.Cause.Kind.NO_ROOM;
        return Stream.of(
                row(
                        "two crashes: goes on",
                        stoppedLeader().crashes(2, ofSeconds(1)),
                        "recovery.restarts-crashed-primary"),
                row(
                        "three crashes",
                        stoppedLeader().crashes(3, ofSeconds(1)),
                        "recovery.asks-for-successor"),
                row(
                        "three crashes, long ago",
                        stoppedLeader().crashes(3, ofSeconds(600)),
                        "recovery.restarts-crashed-primary"),
                row(
                        "three crashes, counted no more",
                        stoppedLeader().crashes(3, ofSeconds(1)).set("crash_loop_limit", 0),
                        "recovery.restarts-crashed-primary"),
                row(
                        "three crashes, a window of half a second",
                        stoppedLeader().crashes(3, ofSeconds(1)).set("crash_loop_window", "500ms"),
                        "recovery.restarts-crashed-primary"),
                row(
                        "a better one",
                        stoppedLeader()
                                .crashes(3, ofSeconds(1))
                                .heard("n2", asBad)
                                .heard("n3", better),
                        "recovery.hands-over"),
                row(
                        "all as bad",
                        stoppedLeader()
                                .crashes(3, ofSeconds(1))
                                .heard("n2", asBad)
                                .heard("n3", asBad),
                        "recovery.crash-loop-everywhere-stays-down"),
                row(
                        "all as bad, tried again after long",
                        stoppedLeader()
                                .crashes(3, ofSeconds(120))
                                .crashedFor(ofSeconds(120))
                                .heard("n2", asBad)
                                .heard("n3", asBad),
                        "recovery.restarts-crashed-primary"),
                row(
                        "one as bad, one away: pauses",
                        stoppedLeader()
                                .crashes(3, ofMillis(999))
                                .heard("n2", asBad)
                                .heard("n3", new PeerAnswer.Unreachable("away")),
                        "recovery.crash-loop-pauses"),
                row(
                        "pause over",
                        stoppedLeader()
                                .crashes(3, ofSeconds(1))
                                .crashedFor(ofSeconds(1))
                                .heardNobody(),
                        "recovery.restarts-crashed-primary"),
                row(
                        "the pause doubles",
                        stoppedLeader().crashes(4, ofMillis(1_999)).heardNobody(),
                        "recovery.crash-loop-pauses"),
                row(
                        "no room: asks at the first crash",
                        stoppedLeader().walRoom(1 << 20),
                        "recovery.asks-for-successor"),
                row(
                        "no room here, room there",
                        stoppedLeader().walRoom(1 << 20).heard("n2", better),
                        "recovery.hands-over"),
                row(
                        "no room, no member else: one start is tried",
                        stoppedLeader().walRoom(1 << 20).heardNobody(),
                        "recovery.restarts-crashed-primary"),
                row(
                        "no room anywhere",
                        failedToStart().walRoom(1 << 20).heard("n2", asBad).heard("n3", asBad),
                        "recovery.storage-stays-down"),
                row(
                        "said so, and the room is back",
                        failedToStart()
                                .walRoom(1L << 30)
                                .diedOf(noSpace, "No space left on device")
                                .heardNobody(),
                        "recovery.restarts-crashed-primary"),
                row(
                        "a quota says so where room is shown by nothing",
                        failedToStart().diedOf(noSpace, "Disk quota exceeded").heardNobody(),
                        "recovery.storage-stays-down"),
                row(
                        "storage is read-only, with room",
                        failedToStart()
                                .walRoom(1L << 30)
                                .diedOf(Health.Cause.Kind.STORAGE, "Read-only file system")
                                .heardNobody(),
                        "recovery.storage-stays-down"),
                row(
                        "in the same trouble, but up: nothing helps",
                        failedToStart().walRoom(1 << 20).heard("n2", asBad),
                        "recovery.storage-stays-down"),
                row(
                        "down for another reason: better a troubled one than none",
                        failedToStart().heard("n2", asBad),
                        "recovery.hands-over"),
                row(
                        "last words alone hand nothing over",
                        stoppedLeader().diedOf(Health.Cause.Kind.OTHER, "out of memory"),
                        "recovery.restarts-crashed-primary"),
                row(
                        "an operator starts it all the same",
                        failedToStart()
                                .walRoom(1 << 20)
                                .heard("n2", asBad)
                                .command(
                                        new OperatorCommand.RestartNow(
                                                io.kumki.dcs.cluster.ScheduledRestart.Conditions
                                                        .NONE)),
                        "restart.restarts"),
                row(
                        "a lead that runs again and again into crashes is handed over",
                        leader().crashes(3, ofSeconds(1)),
                        "crashes.asks-for-successor"),
                row(
                        "in good order",
                        leader().crashes(3, ofSeconds(1)).heard("n2", better),
                        "crashes.stops-primary"),
                row(
                        "the last crash came after its promotion",
                        leader().crashes(3, ofSeconds(1))
                                .promoted(ofSeconds(14))
                                .heard("n2", better),
                        "crashes.stops-primary"),
                row(
                        "all crashes came before its promotion",
                        leader().crashes(3, ofSeconds(20))
                                .promoted(ofSeconds(14))
                                .heard("n2", better),
                        "leader.holds-lock"),
                row(
                        "no member better: goes on",
                        leader().crashes(3, ofSeconds(1)).heard("n2", asBad),
                        "leader.holds-lock"),
                row(
                        "tried once for each crash",
                        leader().crashes(3, ofSeconds(1))
                                .memory(m ->
                                        m.inLeader(it ->
                                                it.withCrashes(
                                                        m.leader().crashes().withHandOverTried())))
                                .heard("n2", better),
                        "leader.holds-lock"),
                row(
                        "not in pause",
                        leader().crashes(3, ofSeconds(1)).paused().heard("n2", better),
                        "leader.holds-lock"),
                row(
                        "election: the other has room",
                        race().walRoom(1 << 20).heard("n3", better),
                        "election.other-is-better-off"),
                row(
                        "election: none has room",
                        race().walRoom(1 << 20).heard("n3", asBad),
                        "election.wins"),
                row(
                        "election: the other has room, but not in time",
                        race().walRoom(1 << 20).heard("n3", better).vacantFor(ofSeconds(5)),
                        "election.wins"),
                row(
                        "election: what the other lacks counts more than room",
                        race().walRoom(1 << 20).heard("n3", peer(999)),
                        "election.wins"),
                row(
                        "election: priority is nothing to one in trouble",
                        race().heard(
                                        "n3",
                                        peer(
                                                        false,
                                                        1000,
                                                        2,
                                                        Tags.of(Map.of("failover_priority", 2)))
                                                .withImpaired(Optional.of("no room"))),
                        "election.wins"));
    }

    private static Stream<Arguments> starting() {
        return Stream.of(
                row("standby", standby().mute(Postmaster.STARTING), "server.starting"),
                row("stopping", standby().mute(Postmaster.STOPPING), "server.stopping"),
                row(
                        "the postmaster died alone",
                        leader().mute(Postmaster.ORPHANED),
                        "server.ends-orphans"),
                row(
                        "it died alone long ago: nothing is given away",
                        leader().mute(Postmaster.ORPHANED)
                                .crashedFor(ofSeconds(301))
                                .heard("n2", peer(1000)),
                        "server.ends-orphans"),
                row(
                        "it died alone, and the lease ran out",
                        leader().leaseLeft(ofSeconds(-1)).mute(Postmaster.ORPHANED),
                        "fence.lease-ran-out"),
                row(
                        "it died alone in pause",
                        leader().paused().mute(Postmaster.ORPHANED),
                        "pause.leaves-orphans"),
                row(
                        "holder in time",
                        leader().mute(Postmaster.STARTING).crashedFor(ofSeconds(300)),
                        "server.starting"),
                row(
                        "holder late",
                        leader().mute(Postmaster.STARTING).crashedFor(ofSeconds(301)),
                        "recovery.asks-for-successor"),
                row(
                        "holder late: stopped before the key goes",
                        leader().mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(301))
                                .heard("n2", peer(1000)),
                        "server.stops-to-hand-over"),
                row(
                        "restarted with a limit of its own",
                        leader().mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(7))
                                .memory(m ->
                                        m.inLeader(it ->
                                                it.withStartLimit(Optional.of(ofSeconds(7))))),
                        "server.starting"),
                row(
                        "that limit over",
                        leader().mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(8))
                                .memory(m ->
                                        m.inLeader(it ->
                                                it.withStartLimit(Optional.of(ofSeconds(7))))),
                        "recovery.asks-for-successor"),
                row(
                        "a stop that hangs",
                        leader().mute(Postmaster.STOPPING)
                                .crashedFor(ofSeconds(301))
                                .heard("n2", peer(1000)),
                        "server.stops-to-hand-over"),
                row(
                        "standby long in start",
                        standby().mute(Postmaster.STARTING).stalledFor(ofSeconds(31)),
                        "rejoin.compares-logs"),
                row(
                        "standby long in start, and the last comparison is old",
                        standby()
                                .mute(Postmaster.STARTING)
                                .stalledFor(ofSeconds(61))
                                .verdict(FITS)
                                .rejoining(r ->
                                        r.withRestartTried()
                                                .withCompareAtNanos(
                                                        OptionalLong.of(
                                                                standby().get().nowNanos()))),
                        "rejoin.compares-logs"),
                row(
                        "standby long in start, its log fits",
                        standby().mute(Postmaster.STARTING).stalledFor(ofSeconds(31)).verdict(FITS),
                        "rejoin.follows-in-start"),
                row(
                        "standby long in start, its log fits and it follows",
                        standby()
                                .mute(Postmaster.STARTING)
                                .rejoining(Rejoin::withRestartTried)
                                .stalledFor(ofSeconds(31))
                                .verdict(FITS),
                        "server.starting"),
                row(
                        "standby long in start, diverged",
                        standby()
                                .mute(Postmaster.STARTING)
                                .stalledFor(ofSeconds(31))
                                .verdict(DIVERGED),
                        "rejoin.rewinds"));
    }

    private static Situations failedToStart() {
        return stoppedLeader()
                .rejoining(r ->
                        r.withStart(1, OptionalLong.of(Situations.NOW - 1))
                                .withFailedAtNanos(OptionalLong.of(Situations.NOW - 1)));
    }
}
