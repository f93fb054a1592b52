package io.kumki.ha;

import static io.kumki.ha.RulesTest.clusterOnTimeline;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart.Conditions;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Timelines;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * The rows of {@link RulesTest} on what maintenance mode keeps: which data may lead, and which data
 * stays.
 */
final class PauseRows {

    private static final OperatorCommand RESTART = new OperatorCommand.RestartNow(Conditions.NONE);
    private static final PeerAnswer AWAY = new PeerAnswer.Unreachable("no answer");

    private static final Divergence DIVERGED =
            new Divergence.Diverged("the local WAL has diverged");

    private PauseRows() {}

    static Stream<Arguments> all() {
        return Stream.of(electing(), synchronous(), leading(), restarting(), rejoining())
                .flatMap(rows -> rows);
    }

    private static Situations afterElectionOf(String successor) {
        Memory seen = Rules.decide(primary().ledBy("n1").held(successor).get()).memory();
        return primary().memory(_ -> seen);
    }

    /** n1 is a primary on timeline 2, and no member leads. */
    private static Situations primary() {
        return leader().vacant().noLease().paused();
    }

    /** That member was the last primary, on timeline 2. */
    private static ClusterStatus writtenBy(String leader) {
        return ClusterStatus.NONE.withWriter(
                Optional.of(new ClusterStatus.Writer(new MemberName(leader), Situations.SYSID, 2)));
    }

    /** The cluster is on timeline 2. */
    private static TimelineHistory begunBy(String leader) {
        return new TimelineHistory(
                true,
                List.of(
                        new TimelineHistory.Entry(
                                1, new Lsn(500), "", Optional.empty(), Optional.of(leader))));
    }

    private static Stream<Arguments> electing() {
        return Stream.of(
                row("primary in pause", primary(), "pause.primary-asks"),
                row(
                        "primary in pause, no other has newer data",
                        primary().heard("n2", peer(1000)).heard("n3", AWAY),
                        "pause.primary-takes-free-key"),
                row(
                        "primary in pause, alone",
                        primary().without("n2").without("n3"),
                        "pause.primary-takes-free-key"),
                row(
                        "primary in pause, the cluster went on without it",
                        primary().history(clusterOnTimeline(3)).heardNobody(),
                        "pause.primary-is-stale"),
                row(
                        "primary in pause, another began the timeline of that number",
                        primary().history(begunBy("n2")).heardNobody(),
                        "pause.primary-is-stale"),
                row(
                        "primary in pause, another reused the number of its timeline",
                        primary().history(begunBy("n1")).status(writtenBy("n2")).heardNobody(),
                        "pause.primary-is-stale"),
                row(
                        "primary in pause, it reused the number of another's timeline",
                        primary().history(begunBy("n2")).status(writtenBy("n1")).heardNobody(),
                        "pause.primary-takes-free-key"),
                row(
                        "after the pause, another began the timeline of that number",
                        primary()
                                .set("pause", false)
                                .history(begunBy("n2"))
                                .answers(
                                        new LocalServer.Answer.Primary(
                                                Situations.info(List.of()),
                                                2,
                                                Situations.POSITION,
                                                List.of()))
                                .heardNobody(),
                        "election.stale-primary-stops"),
                row(
                        "after the pause, a renamed leader that the standbys stream from",
                        primary().set("pause", false).history(begunBy("old")).heardNobody(),
                        "election.primary-takes-key-back"),
                row(
                        "primary in pause, its successor was lost before it published a timeline",
                        afterElectionOf("n2").heard("n2", AWAY),
                        "pause.primary-meets-newer"),
                row(
                        "primary in pause, its successor was never promoted",
                        afterElectionOf("n2").heard("n2", peer(1000)),
                        "pause.primary-takes-free-key"),
                row(
                        "primary in pause, it began the cluster's timeline",
                        primary().history(begunBy("n1")).heardNobody(),
                        "pause.primary-takes-free-key"),
                row(
                        "primary in pause, another was promoted and hasn't said so",
                        primary().heard("n2", peer(false, 900, 3, Tags.NONE)),
                        "pause.primary-meets-newer"),
                row(
                        "two primaries in pause, this one led last",
                        primary().ledBy("n1").heard("n2", peer(true, 900, 2, Tags.NONE)),
                        "pause.primary-takes-free-key"),
                row(
                        "two primaries in pause, the other may have led last",
                        primary().ledBy("n2").heard("n2", peer(true, 900, 2, Tags.NONE)),
                        "pause.primary-meets-newer"),
                row(
                        "two primaries in pause, the other is stale",
                        primary().ledBy("n2").heard("n2", peer(true, 900, 1, Tags.NONE)),
                        "pause.primary-takes-free-key"),
                row(
                        "stale primary in pause, a failover by hand names it",
                        primary().history(clusterOnTimeline(3)).request("", "n1", ""),
                        "election.requested"),
                row(
                        "a failover by hand names it, but a leader may run in failsafe mode",
                        primary()
                                .set("failsafe_mode", true)
                                .failsafe("n2")
                                .request("", "n1", "")
                                .heard("n2", AWAY),
                        "election.not-in-failsafe"),
                row(
                        "asked for by a switchover in pause, the leader has handed over",
                        standby().vacant().paused().request("n1", "n2", "").heardNobody(),
                        "election.requested"),
                row(
                        "asked for by a switchover in pause, the leader's lease has ended",
                        standby()
                                .vacant()
                                .without("n1")
                                .paused()
                                .request("n1", "n2", "")
                                .heardNobody(),
                        "election.cancels-switchover"),
                row(
                        "asked to step down in pause, its server crashed",
                        askedToStepDown().stopped(ClusterState.IN_PRODUCTION, false),
                        "pause.crash-cancels-switchover"),
                row(
                        "asked to step down in pause, its data is gone",
                        askedToStepDown().without(new LocalServer.DataDirectory.Empty()),
                        "pause.crash-cancels-switchover"),
                row(
                        "asked to step down in pause, back after a power failure",
                        askedToStepDown().vacant().stopped(ClusterState.IN_PRODUCTION, false),
                        "pause.crash-cancels-switchover"),
                row(
                        "asked for by a switchover in pause, lacks the last record",
                        standby()
                                .vacant()
                                .paused()
                                .request("n1", "n2", "")
                                .answers(standbyAnswer(999, false))
                                .heardNobody(),
                        "election.lacks-last-record"));
    }

    private static Situations askedToStepDown() {
        return leader().paused().request("n1", "n2", "");
    }

    private static Situations waited(Situations given) {
        return given.set("synchronous_mode", true);
    }

    private static Stream<Arguments> synchronous() {
        return Stream.of(
                row(
                        "primary in pause, its own sync key",
                        waited(primary()).sync(0, "n1", "n2").heardNobody(),
                        "pause.primary-takes-free-key"),
                row(
                        "primary in pause, the sync key was taken over",
                        waited(primary()).sync(0, "n2", "n3").heardNobody(),
                        "pause.primary-not-synchronous"),
                row(
                        "renamed in pause, the key names its former name",
                        waited(primary()).sync(0, "n9", "n2").heardNobody(),
                        "pause.primary-not-synchronous"),
                row(
                        "renamed in pause, a failover by hand names it",
                        waited(primary()).sync(0, "n9", "n2").request("", "n1", ""),
                        "election.requested"),
                row(
                        "a synchronous standby, promoted by hand in pause",
                        waited(primary()).sync(0, "n3", "n1").heardNobody(),
                        "pause.primary-takes-free-key"),
                row(
                        "one voter of a quorum, promoted by hand in pause",
                        primary()
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n3", "n1", "n2")
                                .heardNobody(),
                        "pause.primary-not-synchronous"),
                row(
                        "primary in pause, the sync key can't be read",
                        waited(primary()).sync(SyncState.unreadable(9)).heardNobody(),
                        "pause.primary-not-synchronous"),
                row(
                        "primary in pause, etcd was rolled back and one member is away",
                        waited(primary())
                                .setBack()
                                .marked(99, "n1", "n2", "n3")
                                .heard("n2", peer(1000))
                                .heard("n3", AWAY),
                        "election.set-back-waits"),
                row(
                        "primary in pause, etcd was rolled back and all have answered",
                        waited(primary())
                                .setBack()
                                .marked(99, "n1", "n2", "n3")
                                .heard("n2", peer(1001))
                                .heard("n3", peer(900)),
                        "pause.primary-takes-free-key"),
                row(
                        "the sync key can't be read, no member leads",
                        waited(standby().vacant()).sync(SyncState.unreadable(9)).heardNobody(),
                        "election.sync-unreadable"),
                row(
                        "the sync key can't be read, a failover by hand names it",
                        waited(standby().vacant())
                                .sync(SyncState.unreadable(9))
                                .request("", "n2", "")
                                .heardNobody(),
                        "election.requested"));
    }

    /** How a primary got the leader key isn't known, and the sync key is another member's. */
    private static Situations unproven() {
        return waited(leader()).sync(0, "n2", "n3").newAgent();
    }

    private static Stream<Arguments> leading() {
        return Stream.of(
                row(
                        "leads in pause, the sync key is another's",
                        unproven().paused(),
                        "pause.not-synchronous-gives-up-lead"),
                row("leads, the sync key is another's", unproven(), "leader.not-synchronous-stops"),
                row(
                        "leads, stopped, the sync key is another's",
                        unproven().stopped(ClusterState.SHUT_DOWN, false),
                        "recovery.not-synchronous-gives-up-lead"),
                row(
                        "leads all the time, the sync key was overwritten",
                        waited(leader()).sync(0, "n2", "n3"),
                        "leader.holds-lock"),
                row(
                        "leads, the sync key can't be read",
                        waited(leader()).sync(SyncState.unreadable(9)).newAgent(),
                        "leader.holds-lock"));
    }

    /** It was a primary, and an operator has stopped it. */
    private static Situations stopped(int timeline) {
        return primary().stopped(ClusterState.SHUT_DOWN, false).recoveredOn(timeline);
    }

    private static Stream<Arguments> restarting() {
        return Stream.of(
                row(
                        "restart in pause of the primary that was stopped",
                        stopped(2).command(RESTART),
                        "restart.restarts"),
                row(
                        "restart in pause of old data",
                        stopped(1).command(RESTART),
                        "restart.would-start-old-data"),
                row(
                        "restart in pause, another began the timeline of that number",
                        stopped(2).history(begunBy("n2")).command(RESTART),
                        "restart.would-start-old-data"),
                row(
                        "restart in pause, the sync key was taken over",
                        waited(stopped(2)).sync(0, "n2").command(RESTART),
                        "restart.would-start-old-data"),
                row(
                        "restart by an old leader key",
                        leader().stopped(ClusterState.SHUT_DOWN, false).setBack().command(RESTART),
                        "restart.would-start-old-data"),
                row(
                        "restart in pause, another leads by now",
                        leader().held("n2")
                                .paused()
                                .doing(new Operation.Restart(Duration.ofSeconds(60))),
                        "restart.lost-the-key"),
                row(
                        "restart in pause of a standby",
                        standby().paused().doing(new Operation.Restart(Duration.ofSeconds(60))),
                        "operation.under-way"));
    }

    /** Nothing is received from n1, which is on timeline 2. */
    private static Situations diverged(int timeline) {
        Answer.Standby stalled = standbyAnswer(1000, false);
        return standby()
                .answers(
                        new Answer.Standby(
                                stalled.info(),
                                timeline,
                                stalled.receivedLsn(),
                                stalled.replayedLsn(),
                                stalled.replayedTimestamp(),
                                stalled.replayPaused(),
                                stalled.receiver(),
                                stalled.restoreCommand(),
                                stalled.delayed(),
                                List.of(),
                                true))
                .verdict(DIVERGED);
    }

    private static Stream<Arguments> rejoining() {
        return Stream.of(
                row("diverged in pause", diverged(1).paused(), "rejoin.not-in-pause"),
                row("diverged", diverged(1), "rejoin.rewinds"),
                row(
                        "diverged before a recovery",
                        diverged(1).verdict(new Divergence.Diverged("later WAL", false, true)),
                        "rejoin.keeps-data-from-before-recovery"),
                row("diverged, newer than the leader", diverged(3), "rejoin.rewinds"),
                row(
                        "diverged, newer than the leader, commits wait for standbys",
                        waited(diverged(3)),
                        "rejoin.keeps-newer-timeline"),
                row(
                        "diverged by the archive, commits wait for standbys",
                        waited(diverged(3))
                                .memory(m ->
                                        m.inHistory(it ->
                                                it.withTimelines(
                                                        new Timelines(
                                                                2, true, 5, true, 0, false)))),
                        "rejoin.rewinds"),
                row(
                        "diverged, newer than the leader, may be copied again",
                        waited(diverged(3)).rejoin(false, true, true),
                        "rejoin.keeps-newer-timeline"));
    }
}
