package io.kumki.ha.election;

import static io.kumki.ha.RulesTest.clusterOnTimeline;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.peerWithReady;
import static io.kumki.ha.Situations.standbyAnswer;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.StandbyClusterRows;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.PeerAnswer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** The race for a free leader key. */
public final class ElectionRows {

    private ElectionRows() {}

    public static Stream<Arguments> all() {
        Tags priority2 = Tags.of(Map.of("failover_priority", 2));
        Situations quorum = race().set("synchronous_mode", "quorum");
        PeerAnswer away = new PeerAnswer.Unreachable("no answer");
        return Stream.of(
                row("mute", race().mute(Postmaster.RUNNING), "election.server-silent"),
                row("asks", race(), "election.asks-everybody"),
                row("no member answers", race().heardNobody(), "election.wins"),
                row("equal", race().heard("n3", peer(1000)), "election.wins"),
                row("other ahead", race().heard("n3", peer(1001)), "election.other-is-ahead"),
                row(
                        "other has priority",
                        race().heard("n3", peer(false, 1000, 2, priority2)),
                        "election.other-has-priority"),
                row(
                        "other keeps the consumer going",
                        race().logicalSlot("feed", false)
                                .heard("n3", peerWithReady(Tags.NONE, "feed")),
                        "election.other-keeps-consumers"),
                row(
                        "other keeps the consumer going, but not in time",
                        race().logicalSlot("feed", false)
                                .vacantFor(ofSeconds(5))
                                .heard("n3", peerWithReady(Tags.NONE, "feed")),
                        "election.wins"),
                row(
                        "both keep as many consumers going",
                        race().logicalSlot("feed", true)
                                .logicalSlot("more", false)
                                .heard("n3", peerWithReady(Tags.NONE, "more")),
                        "election.wins"),
                row(
                        "other has a slot ready that no member configured",
                        race().logicalSlot("feed", false)
                                .heard("n3", peerWithReady(Tags.NONE, "odd")),
                        "election.wins"),
                row(
                        "own priority counts more than the other's slots",
                        race().tagged(Map.of("failover_priority", 2))
                                .logicalSlot("feed", false)
                                .heard("n3", peerWithReady(Tags.NONE, "feed")),
                        "election.wins"),
                row(
                        "primary alive",
                        race().heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "election.primary-alive"),
                row("yields", race().yields(ofMillis(1)), "election.yields"),
                row("unfit", race().unfit("a required lease guard is missing"), "election.unfit"),
                row(
                        "nofailover",
                        race().tagged(Map.of("nofailover", true)),
                        "election.tagged-nofailover"),
                row(
                        "nofailover, even asked for in pause",
                        race().tagged(Map.of("nofailover", true)).paused().request("", "n2", ""),
                        "election.tagged-nofailover"),
                row("pause", race().paused(), "election.paused"),
                row(
                        "not synchronous",
                        race().set("synchronous_mode", true).sync(0, "n1", "n3"),
                        "election.not-synchronous"),
                row(
                        "not synchronous, and another is asked for by hand",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n4")
                                .request("", "n3", "")
                                .heardNobody(),
                        "election.not-synchronous"),
                row(
                        "synchronous",
                        race().set("synchronous_mode", true).sync(0, "n1", "n2").heardNobody(),
                        "election.wins"),
                row(
                        "a synchronous voter is missing",
                        quorum.sync(1, "n1", "n2", "n3").heardNobody().voted(),
                        "election.lacks-votes"),
                row(
                        "votes count until the key is rewritten",
                        race().set("synchronous_mode", true)
                                .sync(1, "n1", "n2", "n3")
                                .heardNobody()
                                .voted(),
                        "election.lacks-votes"),
                row(
                        "an outsider needs one vote more",
                        race().wrote("n1", 2)
                                .set("synchronous_mode", "quorum")
                                .sync(0, "n1", "n3")
                                .heardNobody()
                                .voted(),
                        "election.lacks-votes"),
                row(
                        "a voter that may not have replayed all of its log",
                        race().set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .heard("n3", Situations.restartedPeer(900))
                                .voted(),
                        "election.lacks-votes"),
                row(
                        "an outsider with that vote, whose WAL came from another primary",
                        race().wrote("n2", 2)
                                .set("synchronous_mode", "quorum")
                                .sync(0, "n1", "n3")
                                .heard("n3", peer(900)),
                        "election.not-synchronous"),
                row(
                        "an outsider with that vote, on a timeline that was given up",
                        race().answers(standbyAnswer(1000, false).withTimeline(3))
                                .wrote("n1", 3)
                                .set("synchronous_mode", "quorum")
                                .sync(0, "n1", "n3")
                                .heard("n3", peer(900)),
                        "election.not-synchronous"),
                row(
                        "an outsider with that vote",
                        race().wrote("n1", 2)
                                .set("synchronous_mode", "quorum")
                                .sync(0, "n1", "n3")
                                .heard("n3", peer(900)),
                        "election.wins"),
                row(
                        "what a voter has of another line doesn't count",
                        race().set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .answers(standbyAnswer(600, false))
                                .status(
                                        new ClusterStatus(
                                                Optional.empty(), new TreeMap<>(), List.of()))
                                .heard("n3", peer(false, 900, 1, Tags.NONE)),
                        "election.wins"),
                row(
                        "a switchover needs the votes as well",
                        race().set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .request("n1", "n2", "")
                                .heardNobody()
                                .voted(),
                        "election.lacks-votes"),
                row(
                        "a former leader isn't preferred for its priority",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .ledBy("n1")
                                .heard(
                                        "n1",
                                        peer(
                                                false,
                                                1000,
                                                2,
                                                Tags.of(Map.of("failover_priority", 5)))),
                        "election.wins"),
                row(
                        "an asynchronous member with a higher priority",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .heard(
                                        "n3",
                                        peer(
                                                false,
                                                1000,
                                                2,
                                                Tags.of(Map.of("failover_priority", 5)))),
                        "election.wins"),
                row(
                        "a switchover without a candidate, asynchronous",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n3")
                                .request("n1", "", ""),
                        "election.not-synchronous"),
                row(
                        "a switchover to an asynchronous one",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n3")
                                .request("n1", "n2", ""),
                        "election.not-synchronous"),
                row(
                        "away for days, and the only one left",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1")
                                .without("n1")
                                .without("n3")
                                .heardNobody(),
                        "election.not-synchronous"),
                row(
                        "the synchronous voters suffice",
                        race().set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .heard("n3", peer(900)),
                        "election.wins"),
                row(
                        "not named by failsafe",
                        race().set("failsafe_mode", true).failsafe("n1", "n3").heardNobody(),
                        "election.not-in-failsafe"),
                row(
                        "not named by failsafe, and all who are aren't primaries",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n3")
                                .heard("n1", peer(900))
                                .heard("n3", peer(900)),
                        "election.wins"),
                row(
                        "named by failsafe",
                        race().set("failsafe_mode", true).failsafe("n1", "n2").heardNobody(),
                        "election.wins"),
                row(
                        "named by failsafe, the agent is new",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n2")
                                .memory(m ->
                                        m.inLifecycle(it ->
                                                it.withBegunNanos(OptionalLong.of(Situations.NOW))))
                                .heardNobody(),
                        "election.may-have-promised"),
                row(
                        "named by failsafe, the agent is new, all others answer",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n2")
                                .memory(m ->
                                        m.inLifecycle(it ->
                                                it.withBegunNanos(OptionalLong.of(Situations.NOW))))
                                .heard("n1", peer(900)),
                        "election.wins"),
                row(
                        "lag tolerated",
                        race().ledBy("n1")
                                .set("maximum_lag_on_failover", 100)
                                .answers(standbyAnswer(900, false))
                                .heardNobody(),
                        "election.wins"),
                row(
                        "lags",
                        race().set("maximum_lag_on_failover", 100)
                                .answers(standbyAnswer(899, false)),
                        "election.lags-too-much"),
                row(
                        "lags, within maximum_lag_timeout",
                        race().set("maximum_lag_on_failover", 100)
                                .set("maximum_lag_timeout", 20)
                                .vacantFor(ofSeconds(19))
                                .answers(standbyAnswer(899, false))
                                .heardNobody(),
                        "election.lags-too-much"),
                row(
                        "lags, after maximum_lag_timeout",
                        race().set("maximum_lag_on_failover", 100)
                                .set("maximum_lag_timeout", 20)
                                .vacantFor(ofSeconds(20))
                                .answers(standbyAnswer(899, false))
                                .heardNobody(),
                        "election.wins"),
                row(
                        "lags, and every acknowledged commit waited for it",
                        race().set("maximum_lag_on_failover", 100)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .answers(standbyAnswer(899, false))
                                .heardNobody(),
                        "election.wins"),
                row(
                        "lags, and the voters of a quorum have no more",
                        race().set("maximum_lag_on_failover", 100)
                                .set("synchronous_mode", "quorum")
                                .sync(1, "n1", "n2", "n3")
                                .answers(standbyAnswer(899, false))
                                .heard("n3", peer(899)),
                        "election.wins"),
                row(
                        "old timeline",
                        race().ledBy("n1")
                                .set("check_timeline", true)
                                .history(clusterOnTimeline(3)),
                        "election.old-timeline"),
                row(
                        "a longer log that left the cluster's line isn't ahead",
                        race().history(clusterOnTimeline(2))
                                .heard("n3", peer(false, 2000, 1, Tags.NONE)),
                        "election.wins"),
                row(
                        "a leader was lost before it could tell of its timeline",
                        race().heard("n3", peer(false, 900, 3, Tags.NONE)),
                        "election.other-has-later-timeline"),
                row(
                        "it was, and who is on that timeline lags too much",
                        race().set("maximum_lag_on_failover", 50)
                                .heard("n3", peer(false, 900, 3, Tags.NONE)),
                        "election.wins"),
                row(
                        "it was, and this member is on that timeline",
                        race().history(clusterOnTimeline(1))
                                .heard("n3", peer(false, 2000, 1, Tags.NONE)),
                        "election.wins"),
                row(
                        "the remote's timelines say nothing",
                        StandbyClusterRows.of(race()).heard("n3", peer(false, 900, 3, Tags.NONE)),
                        "election.wins"),
                row(
                        "the local log left the cluster's line: only the part before counts",
                        race().ledBy("n1")
                                .history(clusterOnTimeline(3))
                                .heard("n3", peer(false, 901, 3, Tags.NONE)),
                        "election.other-is-ahead"),
                row(
                        "asked for by a switchover, lacks the last record",
                        race().request("n1", "n2", "")
                                .answers(standbyAnswer(999, false))
                                .heard("n3", peer(1000)),
                        "election.lacks-last-record"),
                row(
                        "lacks the last record of a leader whose whole term it missed",
                        race().request("n1", "n2", "")
                                .vacantFor(ofSeconds(30))
                                .vacantSince(Optional.empty())
                                .answers(standbyAnswer(999, false))
                                .heardNobody(),
                        "election.lacks-last-record"),
                row(
                        "asked for by a switchover, lacks the last record, and no member comes",
                        race().request("n1", "n2", "")
                                .vacantFor(ofSeconds(30))
                                .answers(standbyAnswer(999, false))
                                .heardNobody(),
                        "election.wins"),
                row(
                        "asked for, and the former leader wasn't asked",
                        race().request("n1", "n2", "").ledBy("n1"),
                        "election.asks-former-leader"),
                row(
                        "asked for, and the former leader still is a primary",
                        race().request("n1", "n2", "")
                                .ledBy("n1")
                                .heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "election.primary-alive"),
                row(
                        "another asked for by a switchover, lacks the last record",
                        race().request("n1", "n3", "").heard("n3", peer(999)),
                        "election.wins"),
                row(
                        "a switchover was asked for, and its leader still is a primary",
                        race().request("n1", "", "").heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "election.primary-alive"),
                row(
                        "a switchover was asked for, its leader is silent, and the log grows",
                        race().request("n1", "", "")
                                .answers(standbyAnswer(1001, true))
                                .heardNobody(),
                        "election.wal-still-flows"),
                row(
                        "a switchover was asked for, its leader's server runs without answering, and WAL arrives",
                        race().request("n1", "", "")
                                .answers(standbyAnswer(1001, true))
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                new ServerState("unknown"), ServerRole.DEMOTED)),
                        "election.wal-still-flows"),
                row(
                        "a switchover names it, its leader is silent, and WAL arrives",
                        race().request("n1", "n2", "")
                                .answers(standbyAnswer(1001, true))
                                .heardNobody(),
                        "election.wal-still-flows"),
                row(
                        "a switchover names it, and its leader is stopping",
                        race().request("n1", "n2", "")
                                .answers(standbyAnswer(1001, true))
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPING, ServerRole.DEMOTED)),
                        "election.requested"),
                row(
                        "a failover names it, and WAL arrives",
                        race().request("", "n2", "")
                                .answers(standbyAnswer(1001, true))
                                .heardNobody(),
                        "election.requested"),
                row(
                        "a switchover was asked for, and its leader is down",
                        race().request("n1", "", "")
                                .answers(standbyAnswer(1001, true))
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPED, ServerRole.REPLICA)),
                        "election.wins"),
                row(
                        "log grows",
                        race().answers(standbyAnswer(1001, true)).heardNobody(),
                        "election.wal-still-flows"),
                row(
                        "log grew, long ago",
                        race().vacantFor(ofMillis(7500))
                                .answers(standbyAnswer(1001, true))
                                .heardNobody(),
                        "election.wins"),
                row(
                        "just vacant",
                        race().vacantFor(ofMillis(199)).heardNobody(),
                        "election.looks-whether-wal-flows"),
                row(
                        "asked for",
                        race().request("n1", "n2", "").heardNobody(),
                        "election.requested"),
                row(
                        "asked for at no readable time",
                        race().request("n1", "n2", "soon"),
                        "election.asks-everybody"),
                row(
                        "another asked for",
                        race().request("n1", "n3", "").heard("n3", peer(1000)),
                        "election.leaves-to-candidate"),
                row(
                        "the leader died before its candidate was synchronous",
                        race().set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .request("n1", "n3", "")
                                .heard("n3", peer(1000)),
                        "election.wins"),
                row(
                        "another asked for, and doesn't come",
                        race().vacantFor(ofSeconds(30))
                                .request("n1", "n3", "")
                                .heard("n3", peer(1000)),
                        "election.wins"),
                row(
                        "another asked for, doesn't answer yet",
                        race().request("n1", "n3", "").heard("n3", away),
                        "election.waits-for-candidate"),
                row(
                        "another asked for, away for 5 s",
                        race().vacantFor(ofSeconds(5)).request("n1", "n3", "").heard("n3", away),
                        "election.wins"),
                row("primary asks", leader().vacant(), "election.primary-asks"),
                row(
                        "the key was taken over from this primary",
                        leader().vacant().set("synchronous_mode", true).sync(0, "n2"),
                        "election.primary-not-synchronous"),
                row(
                        "primary alone",
                        leader().vacant().heardNobody(),
                        "election.primary-takes-key-back"),
                row(
                        "primary meets newer timeline",
                        leader().vacant().heard("n2", peer(false, 1000, 3, Tags.NONE)),
                        "election.primary-meets-newer"),
                row(
                        "stale primary",
                        leader().vacant().history(clusterOnTimeline(3)),
                        "election.stale-primary-stops"));
    }
}
