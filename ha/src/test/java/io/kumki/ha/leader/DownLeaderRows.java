package io.kumki.ha.leader;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** The leader's server gives no answer: by itself, and when an operator asks for a failover. */
public final class DownLeaderRows {

    private static final PeerAnswer NO_ANSWER = new PeerAnswer.Unreachable("no answer in 2000 ms");

    private DownLeaderRows() {}

    public static Stream<Arguments> all() {
        return Stream.concat(silent(), failover());
    }

    private static Situations silentFor(int seconds) {
        return leader().mute(Postmaster.RUNNING).crashedFor(ofSeconds(seconds));
    }

    private static Situations stoppedWithRequestFor(int seconds) {
        var seen =
                new ElectionMemory.RequestSeen(77, Situations.NOW - ofSeconds(seconds).toNanos());
        return leader().stopped(ClusterState.IN_PRODUCTION, false)
                .crashedFor(ofSeconds(5))
                .request("", "n2", "")
                .requestedAt(seen.modRevision())
                .memory(memory -> memory.inElection(it -> it.withRequest(Optional.of(seen))));
    }

    private static Stream<Arguments> silent() {
        return Stream.of(
                row("silent in time", silentFor(300), "leader.server-silent"),
                row("silent for too long", silentFor(301), "recovery.asks-for-successor"),
                row(
                        "silent for too long: stopped before the key goes",
                        silentFor(301).heard("n2", peer(1000)),
                        "server.stops-to-hand-over"),
                row(
                        "silent for too long, and no member can take over",
                        silentFor(301).heardNobody(),
                        "leader.needs-person"),
                row(
                        "silent for too long, in pause",
                        silentFor(301).paused(),
                        "leader.server-silent"),
                row(
                        "silent for too long, only an asynchronous member is up",
                        silentFor(301)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .heard("n3", peer(1000)),
                        "leader.needs-person"),
                row(
                        "one slow look with no patience for crashes",
                        silentFor(3).set("primary_start_timeout", 0),
                        "leader.server-silent"),
                row(
                        "silent with no patience for crashes",
                        silentFor(11).set("primary_start_timeout", 0),
                        "recovery.asks-for-successor"),
                row(
                        "it refuses the agent, so it is alive",
                        leader().refuses().crashedFor(ofSeconds(301)).heard("n2", peer(1000)),
                        "leader.server-silent"),
                row(
                        "the leader of a standby cluster is silent for too long",
                        silentFor(301)
                                .set("standby_cluster", Map.of("host", "remote"))
                                .heard("n2", peer(1000)),
                        "server.stops-to-hand-over"),
                row(
                        "silent, a switchover waits",
                        silentFor(3).request("n1", "n2", ""),
                        "leader.server-silent"),
                row(
                        "silent, a switchover would lose something",
                        silentFor(11).request("n1", "n2", ""),
                        "switchover.refused"));
    }

    private static Stream<Arguments> failover() {
        return Stream.of(
                row(
                        "silent for a moment: it may hand over in good order",
                        silentFor(3).request("", "n2", ""),
                        "leader.server-silent"),
                row("silent", silentFor(5).request("", "n2", ""), "failover.asks-candidate"),
                row(
                        "silent, the candidate can",
                        silentFor(5).request("", "n2", "").heard("n2", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "silent in pause, the candidate can",
                        silentFor(5).paused().request("", "n2", "").heard("n2", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "silent, the candidate can't",
                        silentFor(5)
                                .request("", "n2", "")
                                .heard(
                                        "n2",
                                        peer(false, 1000, 2, Tags.of(Map.of("nofailover", true)))),
                        "switchover.refused"),
                row(
                        "silent, and this member is asked for",
                        silentFor(5).request("", "n1", ""),
                        "leader.server-silent"),
                row(
                        "silent, an asynchronous candidate is asked for by name",
                        silentFor(5)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .request("", "n3", "")
                                .heard("n3", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "recovering for long",
                        leader().mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(5))
                                .request("", "n2", "")
                                .heard("n2", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "its start hangs",
                        leader().mute(Postmaster.STARTING)
                                .crashedFor(ofSeconds(5))
                                .doing(new Operation.StartPrimary(ofSeconds(300)))
                                .request("", "n2", "")
                                .heard("n2", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "its clean stop hangs, and was begun for another request",
                        leader().mute(Postmaster.STOPPING)
                                .doing(new Operation.StepDown(Optional.empty()))
                                .crashedFor(ofSeconds(5))
                                .steppingDown(Optional.empty(), Optional.empty())
                                .request("", "n2", "")
                                .requestedAt(78)
                                .heard("n2", peer(1000)),
                        "failover.stops-silent-server"),
                row(
                        "its clean stop for this request goes on",
                        leader().mute(Postmaster.STOPPING)
                                .doing(new Operation.StepDown(Optional.empty()))
                                .crashedFor(ofSeconds(5))
                                .steppingDown(Optional.empty(), Optional.empty())
                                .request("", "n2", "")
                                .heard("n2", peer(1000)),
                        "operation.under-way"),
                row(
                        "down for a moment: it is started first",
                        leader().stopped(ClusterState.IN_PRODUCTION, false)
                                .crashedFor(ofSeconds(4))
                                .request("", "n2", "")
                                .heard("n2", peer(1000)),
                        "recovery.restarts-crashed-primary"),
                row(
                        "silent, and the candidate misses an answer",
                        silentFor(5).request("", "n2", "").heard("n2", NO_ANSWER),
                        "switchover.refused"),
                row(
                        "stopped, and the candidate misses an answer",
                        stoppedWithRequestFor(14).heard("n2", NO_ANSWER),
                        "failover.waits-for-candidate"),
                row(
                        "stopped, and the candidate stays silent",
                        stoppedWithRequestFor(15).heard("n2", NO_ANSWER),
                        "switchover.refused"),
                row(
                        "stopped for the failover",
                        leader().stopped(ClusterState.IN_PRODUCTION, false)
                                .crashedFor(ofSeconds(5))
                                .request("", "n2", "")
                                .heard("n2", peer(1000)),
                        "failover.hands-over"));
    }
}
