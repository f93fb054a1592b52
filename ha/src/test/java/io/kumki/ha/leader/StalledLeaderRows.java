package io.kumki.ha.leader;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static java.time.Duration.ofSeconds;

import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Stall.Cause;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** The leader's server answers but can't commit, or its processes outlast a kill. */
public final class StalledLeaderRows {

    private static final String KEEPS = "leader.cannot-commit";
    private static final String FORCES = "server.stops-to-hand-over";
    private static final String STEPS_DOWN = "leader.stops-to-hand-over";
    private static final String WAITS = "server.waits-for-disk";

    private StalledLeaderRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(limits(), causes(), requests(), killed()).flatMap(rows -> rows);
    }

    private static Situations synchronous() {
        return leader().set("synchronous_mode", true)
                .set("fast_failover", false)
                .sync(0, "n1", "n2")
                .heard("n2", peer(1000));
    }

    private static Situations fast(Cause cause, int seconds) {
        return synchronous().set("fast_failover", true).stalls(cause, ofSeconds(seconds));
    }

    private static Situations silent(int seconds) {
        return synchronous()
                .set("fast_failover", true)
                .mute(Postmaster.RUNNING)
                .crashedFor(ofSeconds(seconds))
                .memory(m -> m.inLeader(it -> it.withLeadLapsed(false)));
    }

    private static Stream<Arguments> limits() {
        return Stream.of(
                row("a hung disk within the limit", fast(Cause.DISK_HANGS, 10), KEEPS),
                row("a hung disk beyond the limit", fast(Cause.DISK_HANGS, 11), FORCES),
                row(
                        "the limit is set",
                        fast(Cause.DISK_HANGS, 11).set("primary_stall_timeout", 60),
                        KEEPS),
                row(
                        "without the option, in time",
                        fast(Cause.DISK_HANGS, 300).set("fast_failover", false),
                        KEEPS),
                row(
                        "without the option, too late",
                        fast(Cause.DISK_HANGS, 301).set("fast_failover", false),
                        FORCES),
                row(
                        "the default limit yields to the option",
                        fast(Cause.DISK_HANGS, 11).set("default_stall_timeout", 30),
                        FORCES),
                row(
                        "also for a full volume",
                        fast(Cause.FULL, 3).set("default_stall_timeout", 30),
                        STEPS_DOWN),
                row("the default limit, in time", slowWithDefaultLimit(30), KEEPS),
                row("the default limit, too late", slowWithDefaultLimit(31), FORCES),
                row(
                        "a limit of 0 overrides the default one",
                        slowWithDefaultLimit(31).set("primary_stall_timeout", 0),
                        KEEPS),
                row("a hung disk in maintenance mode", fast(Cause.DISK_HANGS, 301).paused(), KEEPS),
                row(
                        "a hung disk, and no successor",
                        fast(Cause.DISK_HANGS, 11).heard("n2", new PeerAnswer.Unreachable("")),
                        "leader.needs-person"),
                row("silence has the same limit", silent(11), FORCES),
                row(
                        "a new agent's silence has the long one",
                        silent(11).memory(m -> m.inLeader(it -> it.withLeadLapsed(true))),
                        "leader.server-silent"),
                row(
                        "a long start isn't silence",
                        silent(60)
                                .memory(m ->
                                        m.inLeader(it ->
                                                it.withDownSeenNanos(
                                                        OptionalLong.of(Situations.NOW)))),
                        "leader.server-silent"));
    }

    private static Situations triedCleanly(Situations s) {
        return s.memory(m -> m.inLeader(it -> it.withCrashes(it.crashes().withHandOverTried())));
    }

    private static Situations slowWithDefaultLimit(int seconds) {
        return fast(Cause.DISK_HANGS, seconds)
                .set("fast_failover", false)
                .set("default_stall_timeout", 30);
    }

    private static Situations fullAndAsynchronous(int seconds) {
        return leader().heard("n2", peer(1000)).stalls(Cause.FULL, ofSeconds(seconds));
    }

    private static Situations lastRecordMissed(Situations s) {
        return s.stopped(ClusterState.SHUT_DOWN, false)
                .steppingDown(Optional.of(ofSeconds(6)), Optional.empty())
                .memory(m ->
                        m.inLeader(it ->
                                it.withStepDown(
                                        it.stepDown().map(step -> step.withRequestRevision(0)))))
                .heard("n2", peer(999));
    }

    private static Stream<Arguments> causes() {
        return Stream.of(
                row("a read-only volume", fast(Cause.STORAGE_FAILS, 3), FORCES),
                row(
                        "a read-only volume without fast failover",
                        synchronous().stalls(Cause.STORAGE_FAILS, ofSeconds(60)),
                        KEEPS),
                row(
                        "a read-only volume with a limit",
                        fast(Cause.STORAGE_FAILS, 3).set("primary_stall_timeout", 20),
                        KEEPS),
                row("no new sessions within the limit", fast(Cause.NO_SESSIONS, 10), KEEPS),
                row("no new sessions: a clean stop", fast(Cause.NO_SESSIONS, 11), STEPS_DOWN),
                row(
                        "no new sessions after a clean stop failed",
                        triedCleanly(fast(Cause.NO_SESSIONS, 11)),
                        FORCES),
                row("a full volume", fast(Cause.FULL, 3), STEPS_DOWN),
                row(
                        "a full volume after a clean stop failed",
                        triedCleanly(fast(Cause.FULL, 3)),
                        FORCES),
                row(
                        "the same without synchronous mode, in time",
                        triedCleanly(fullAndAsynchronous(300)),
                        "leader.holds-lock"),
                row(
                        "the same without synchronous mode, too late",
                        triedCleanly(fullAndAsynchronous(301)),
                        FORCES),
                row(
                        "the same, and all volumes are full",
                        triedCleanly(fast(Cause.FULL, 3))
                                .heard("n2", peer(1000).withImpaired(Optional.of("no room"))),
                        "leader.holds-lock"),
                row(
                        "stopped for its trouble, and the synchronous standby lacks the last record",
                        lastRecordMissed(synchronous()),
                        "switchover.hands-over-unclean"),
                row(
                        "stopped for its trouble, and an asynchronous standby lacks the last record",
                        lastRecordMissed(leader()),
                        "switchover.takes-lead-back"),
                row(
                        "all volumes are full",
                        fast(Cause.FULL, 3)
                                .heard("n2", peer(1000).withImpaired(Optional.of("no room"))),
                        "leader.holds-lock"));
    }

    private static Situations stopsForRequest(Situations s) {
        return s.doingFor(ofSeconds(6), new Operation.StepDown(Optional.empty()))
                .steppingDown(Optional.empty(), Optional.empty())
                .request("", "n2", "");
    }

    private static Stream<Arguments> requests() {
        return Stream.of(
                row(
                        "a failover waits a moment for the disk",
                        fast(Cause.DISK_HANGS, 4).request("", "n2", ""),
                        KEEPS),
                row(
                        "a failover from a hung disk",
                        fast(Cause.DISK_HANGS, 5).request("", "n2", ""),
                        "failover.stops-silent-server"),
                row(
                        "the disk hangs during the failover's checkpoint",
                        stopsForRequest(fast(Cause.DISK_HANGS, 5)),
                        "failover.stops-silent-server"),
                row(
                        "the failover's checkpoint is only slow",
                        stopsForRequest(synchronous()),
                        "operation.under-way"),
                row(
                        "a second request ends that checkpoint",
                        stopsForRequest(synchronous()).requestedAt(78),
                        "failover.stops-silent-server"),
                row(
                        "no switchover from a hung disk",
                        fast(Cause.DISK_HANGS, 11).request("n1", "n2", ""),
                        "switchover.refused"),
                row(
                        "a switchover without new sessions",
                        fast(Cause.NO_SESSIONS, 4).request("n1", "n2", ""),
                        "switchover.stops-primary"));
    }

    private static Situations stoppedToHandOver(Situations s) {
        return s.crashedFor(ofSeconds(1))
                .memory(m ->
                        m.inLeader(it -> it.withStoppedBecause(Optional.of("its disk hangs"))));
    }

    private static Stream<Arguments> killed() {
        return Stream.of(
                row(
                        "killed for a hand-over",
                        stoppedToHandOver(synchronous().mute(Postmaster.KILLED)),
                        "recovery.hands-over"),
                row(
                        "stopped for a hand-over",
                        stoppedToHandOver(synchronous().stopped(ClusterState.IN_PRODUCTION, false)),
                        "recovery.hands-over"),
                row("killed after a crash", synchronous().mute(Postmaster.KILLED), WAITS),
                row(
                        "killed long ago",
                        synchronous().mute(Postmaster.KILLED).crashedFor(ofSeconds(301)),
                        "recovery.hands-over"),
                row(
                        "killed for a failover by hand",
                        synchronous()
                                .mute(Postmaster.KILLED)
                                .crashedFor(ofSeconds(5))
                                .request("", "n2", ""),
                        "failover.hands-over"),
                row(
                        "killed, and no rejoin yet",
                        leader().mute(Postmaster.KILLED).held("n2").noLease(),
                        WAITS));
    }
}
