package io.kumki.ha.leader;

import static io.kumki.ha.RulesTest.asked;
import static io.kumki.ha.RulesTest.clusterOnTimeline;
import static io.kumki.ha.RulesTest.cutShort;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stoppedLeader;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Situations;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A running leader, and its switchover. */
public final class LeaderRows {

    private LeaderRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(leading(), switchover()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> leading() {
        return Stream.of(
                row("healthy", leader(), "leader.holds-lock"),
                row(
                        "required watchdog lost",
                        leader().unguarded("no device"),
                        "leader.unguarded-stops"),
                row(
                        "a survivor has continued the cluster",
                        leader().survivor(9),
                        "leader.ended-line-stops"),
                row(
                        "a survivor has continued the cluster, pause",
                        leader().survivor(9).paused(),
                        "leader.holds-lock"),
                row("this is the survivor's line", leader().survivor(1), "leader.holds-lock"),
                row(
                        "a switchover passes an unfit member",
                        leader().unfitMember("n3")
                                .request("n1", "", "")
                                .heard("n2", peer(1000))
                                .heard("n3", peer(1000)),
                        "switchover.chooses-candidate"),
                row(
                        "a switchover has only an unfit member",
                        leader().unfitMember("n2").request("n1", "", "").heard("n2", peer(1000)),
                        "switchover.stops-primary"),
                row(
                        "required watchdog lost, pause",
                        leader().unguarded("no device").paused(),
                        "leader.holds-lock"),
                row(
                        "unfit, but a primary",
                        leader().unfit("a required lease guard is missing"),
                        "leader.holds-lock"),
                row("mute", leader().mute(Postmaster.RUNNING), "leader.server-silent"),
                row("standby with the key", standby().held("n2"), "leader.promotes"),
                row(
                        "standby with the key, unfit",
                        standby().held("n2").unfit("a required lease guard is missing"),
                        "leader.unfit-gives-up-lead"),
                row(
                        "standby with the key, synchronous",
                        standby().held("n2").set("synchronous_mode", true).sync(0, "n1", "n2"),
                        "leader.promotes"),
                row(
                        "standby with the key, taken off the list meanwhile",
                        standby().held("n2").set("synchronous_mode", true).sync(0, "n1", "n3"),
                        "leader.not-synchronous-gives-up-lead"),
                row(
                        "standby with the key, asynchronous, whatever it was elected on",
                        standby()
                                .held("n2")
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n3")
                                .memory(m ->
                                        m.inElection(it -> it.withElectedOn(OptionalLong.of(3)))),
                        "leader.not-synchronous-gives-up-lead"),
                row(
                        "standby with the key, voted for on another key",
                        standby()
                                .held("n2")
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .memory(m ->
                                        m.inElection(it -> it.withElectedOn(OptionalLong.of(2)))),
                        "leader.not-synchronous-gives-up-lead"),
                row(
                        "standby with the key, voted for",
                        standby()
                                .held("n2")
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .memory(m ->
                                        m.inElection(it -> it.withElectedOn(OptionalLong.of(3)))),
                        "leader.promotes"),
                row(
                        "asynchronous, failover by hand",
                        standby()
                                .held("n2")
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n3")
                                .request("", "n2", ""),
                        "leader.promotes"),
                row(
                        "promotion failed",
                        standby().held("n2").yields(ofSeconds(1)),
                        "leader.gives-up-after-failed-promotion"),
                row("pause", standby().held("n2").paused(), "pause.standby-gives-up-lead"),
                row(
                        "asked in pause",
                        standby().held("n2").paused().request("", "n2", ""),
                        "leader.promotes"));
    }

    private static Stream<Arguments> switchover() {
        Situations stopped = stoppedLeader().request("n1", "", "");
        return Stream.of(
                row(
                        "a synchronous standby that lags: the stop would wait for it",
                        leader().set("maximum_lag_on_failover", 100)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .request("n1", "n2", "")
                                .heard("n2", peer(899)),
                        "switchover.refused"),
                row(
                        "down, and its synchronous standby lags",
                        stoppedLeader()
                                .set("maximum_lag_on_failover", 100)
                                .set("primary_start_timeout", 0)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .heard("n2", peer(899)),
                        "recovery.hands-over"),
                row("asks", leader().request("n1", "", ""), "switchover.asks"),
                row("possible", asked(), "switchover.stops-primary"),
                row(
                        "too few to vote for the next leader",
                        leader().request("n1", "", "")
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .heard("n2", peer(1000)),
                        "switchover.refused"),
                row(
                        "enough to vote for the next leader",
                        asked().set("synchronous_mode", "quorum").sync(1, "n1", "n2", "n3"),
                        "switchover.stops-primary"),
                row(
                        "one is named, and asks for votes itself",
                        leader().request("n1", "n2", "")
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .heard("n2", peer(1000)),
                        "switchover.stops-primary"),
                row("no member streams yet", unconnected(), "switchover.waits-for-stream"),
                row(
                        "no member streams, in time",
                        unconnected().memory(m -> requestedFor(m, ofSeconds(10))),
                        "switchover.waits-for-stream"),
                row(
                        "no member streams for too long",
                        unconnected().memory(m -> requestedFor(m, ofMillis(10_001))),
                        "switchover.refused"),
                row(
                        "no member can",
                        leader().request("n1", "", "").heardNobody(),
                        "switchover.refused"),
                row(
                        "all others on an older timeline, and that is checked",
                        asked().set("check_timeline", true).history(clusterOnTimeline(3)),
                        "switchover.refused"),
                row(
                        "another leader named",
                        leader().request("n2", "", ""),
                        "switchover.names-another-leader"),
                row(
                        "a site",
                        leader().sites("aab")
                                .request("n1", "", "")
                                .requestedSite("b")
                                .heard("n3", peer(1000)),
                        "switchover.chooses-candidate"),
                row(
                        "a site whose member is down",
                        leader().sites("aab")
                                .request("n1", "", "")
                                .requestedSite("b")
                                .heard("n2", peer(1000)),
                        "switchover.refused"),
                row(
                        "a site without members",
                        leader().sites("aab").request("n1", "", "").requestedSite("c"),
                        "switchover.nobody-to-ask"),
                row("itself named", leader().request("", "n1", ""), "switchover.names-the-leader"),
                row(
                        "pause, no candidate",
                        leader().paused().request("n1", "", ""),
                        "switchover.needs-candidate-in-pause"),
                row(
                        "unknown candidate",
                        leader().request("n1", "n9", ""),
                        "switchover.nobody-to-ask"),
                row(
                        "nonsense time",
                        leader().request("n1", "", "soon"),
                        "switchover.unreadable-time"),
                row(
                        "later",
                        asked().request("n1", "", "2026-01-02T03:04:06Z"),
                        "leader.holds-lock"),
                row(
                        "due",
                        asked().request("n1", "", "2026-01-02T03:04:05+00:00"),
                        "switchover.stops-primary"),
                row(
                        "late, tolerated",
                        asked().request("n1", "", "2026-01-02T03:03:50Z"),
                        "switchover.stops-primary"),
                row(
                        "too late",
                        asked().request("n1", "", "2026-01-02T03:03:49Z"),
                        "switchover.stale-time"),
                row(
                        "never in pause",
                        asked().paused().request("n1", "n2", "2026-01-02T03:03:49Z"),
                        "leader.holds-lock"),
                row(
                        "stopped, last record unknown",
                        stopped.steppingDown(Optional.empty(), Optional.empty()),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, no standby confirmed",
                        cutShort(0, "n1").heard("n2", peer(1000)),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, another's standby",
                        cutShort(0, "n3", "n2").heard("n2", peer(1000)),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, asks who confirmed",
                        cutShort(0, "n1", "n2"),
                        "switchover.asks-synchronous"),
                row(
                        "cut short, who confirmed is away",
                        cutShort(0, "n1", "n2").heardNobody(),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, too few of a quorum",
                        cutShort(1, "n1", "n2", "n3").heard("n2", peer(990)),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, enough of a quorum",
                        cutShort(1, "n1", "n2", "n3")
                                .heard("n2", peer(990))
                                .heard("n3", peer(1000)),
                        "switchover.hands-over-unclean"),
                row(
                        "a clean shutdown that the agent missed, and a synchronous standby lags",
                        cutShort(0, "n1", "n2")
                                .stopped(ClusterState.SHUT_DOWN, false)
                                .heard("n2", peer(990)),
                        "switchover.takes-lead-back"),
                row(
                        "cut short, a standby confirmed",
                        cutShort(0, "n1", "n2").heard("n2", peer(990)),
                        "switchover.hands-over-unclean"),
                row(
                        "stopped, asks",
                        shutDownLeader().steppingDown(Optional.of(ofSeconds(0)), Optional.empty()),
                        "switchover.asks-for-last-record"),
                row(
                        "one byte is missing",
                        shutDownLeader()
                                .steppingDown(Optional.of(ofSeconds(1)), Optional.empty())
                                .heard("n2", peer(999)),
                        "switchover.waits-for-last-record"),
                row(
                        "no member in time",
                        shutDownLeader()
                                .steppingDown(Optional.of(ofMillis(5001)), Optional.empty())
                                .heard("n2", peer(999)),
                        "switchover.takes-lead-back"),
                row(
                        "a member has all, but an operator has started the server again",
                        leader().paused()
                                .doing(
                                        new Operation.StepDown(Optional.empty()),
                                        Situations.POSITION)
                                .steppingDown(Optional.empty(), Optional.empty())
                                .heard("n2", peer(1000)),
                        "operation.under-way"),
                row(
                        "a member has all, but the server runs again and doesn't answer",
                        leader().paused()
                                .mute(LocalServer.Postmaster.RUNNING)
                                .doing(
                                        new Operation.StepDown(Optional.empty()),
                                        Situations.POSITION)
                                .steppingDown(Optional.empty(), Optional.empty())
                                .heard("n2", peer(1000)),
                        "operation.under-way"),
                row(
                        "an operator has started the server, and it has crashed",
                        stoppedLeader()
                                .paused()
                                .steppingDown(Optional.of(ofSeconds(1)), Optional.empty())
                                .heard("n2", peer(1000)),
                        "switchover.stop-failed"),
                row(
                        "an operator has started and stopped the server",
                        shutDownLeader()
                                .paused()
                                .steppingDown(
                                        new Lsn(900), Optional.of(ofSeconds(1)), Optional.empty())
                                .heard("n2", peer(999)),
                        "switchover.stop-failed"),
                row(
                        "a member has all",
                        shutDownLeader()
                                .steppingDown(Optional.of(ofSeconds(1)), Optional.empty())
                                .heard("n2", peer(1000)),
                        "switchover.hands-over"),
                row(
                        "the stop failed",
                        leader().steppingDown(
                                        Optional.empty(),
                                        Optional.of("the server did not stop in time")),
                        "switchover.stop-failed"));
    }

    private static Situations shutDownLeader() {
        return leader().stopped(LocalServer.ClusterState.SHUT_DOWN, false);
    }

    /** A switchover is asked for, its candidates are fine, and no receiver is connected. */
    private static Situations unconnected() {
        return asked().answers(
                        new Answer.Primary(
                                Situations.info(List.of()), 2, Situations.POSITION, List.of()));
    }

    private static Memory requestedFor(Memory memory, Duration since) {
        return memory.inElection(it ->
                it.withRequest(
                        Optional.of(
                                new ElectionMemory.RequestSeen(
                                        Situations.REQUEST_REVISION,
                                        Situations.NOW - since.toNanos()))));
    }
}
