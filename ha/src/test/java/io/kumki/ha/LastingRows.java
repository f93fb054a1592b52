package io.kumki.ha;

import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** What doesn't end by itself: nobody waits for a member that can't act, and a person is told. */
final class LastingRows {

    private static final SyncState BY_N1 =
            new SyncState(Optional.of(new MemberName("n1")), 0, List.of(new MemberName("n2")), 2);

    private LastingRows() {}

    static Stream<Arguments> all() {
        return Stream.of(promotions(), waitsForUnable(), needsOperator()).flatMap(rows -> rows);
    }

    private static Situations claimed() {
        return standby().held("n2").set("synchronous_mode", true).sync(0, "n2").replaced(BY_N1);
    }

    private static Situations promoting(int seconds) {
        return claimed()
                .doingFor(ofSeconds(seconds), new Operation.Promote())
                .request("", "n3", "");
    }

    private static Stream<Arguments> promotions() {
        return Stream.of(
                row(
                        "the key sync was rewritten between election and promotion",
                        standby()
                                .held("n2")
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2")
                                .replaced(BY_N1),
                        "leader.notes-synchronous-key"),
                row("the key sync is replaced already", claimed(), "leader.promotes"),
                row(
                        "a failover by hand during a short promotion",
                        promoting(4).heard("n3", peer(1000)),
                        "operation.under-way"),
                row(
                        "a failover by hand during a long promotion",
                        promoting(5).heard("n3", peer(1000)),
                        "failover.ends-promotion"),
                row(
                        "a long promotion, and the candidate doesn't answer",
                        promoting(5).heardNobody(),
                        "switchover.refused"),
                row(
                        "a switchover during a long promotion",
                        promoting(5).request("n2", "n3", "").heard("n3", peer(1000)),
                        "operation.under-way"),
                row(
                        "the promotion failed",
                        claimed().promotionsFailed(1).yields(ofSeconds(20)),
                        "leader.gives-up-after-failed-promotion"),
                row(
                        "the promotion failed, and the server was stopped",
                        claimed()
                                .promotionsFailed(1)
                                .yields(ofSeconds(20))
                                .stopped(ClusterState.IN_ARCHIVE_RECOVERY, true),
                        "leader.gives-up-after-failed-promotion"),
                row(
                        "a standby with the key doesn't start, and another can take over",
                        standby()
                                .held("n2")
                                .stopped(ClusterState.IN_ARCHIVE_RECOVERY, true)
                                .crashedFor(ofSeconds(301))
                                .heard("n3", peer(1000)),
                        "recovery.hands-over"));
    }

    /** Each of these members would wait for the other otherwise. */
    private static Stream<Arguments> waitsForUnable() {
        return Stream.of(
                row(
                        "the other is ahead, and one promotion of it failed",
                        race().heard("n3", peer(1001)),
                        "election.other-is-ahead"),
                row(
                        "the other is ahead, and its promotions fail",
                        race().heard(
                                        "n3",
                                        peer(1001)
                                                .withUnable(
                                                        Optional.of("2 promotions of it failed"))),
                        "election.wins"),
                row(
                        "the other has priority, and its promotions fail",
                        race().heard(
                                        "n3",
                                        peer(
                                                        false,
                                                        1000,
                                                        2,
                                                        Tags.of(Map.of("failover_priority", 5)))
                                                .withUnable(
                                                        Optional.of("2 promotions of it failed"))),
                        "election.wins"),
                row(
                        "the other has priority, and its timeline is too old to lead",
                        race().set("check_timeline", true)
                                .heard(
                                        "n3",
                                        peer(
                                                false,
                                                1000,
                                                1,
                                                Tags.of(Map.of("failover_priority", 5)))),
                        "election.wins"),
                row(
                        "the other is ahead, and failsafe mode keeps it from leading",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n2")
                                .heard("n3", peer(1001)),
                        "election.wins"),
                row(
                        "not named by failsafe, and who is has nothing to lead with",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n3")
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPED, ServerRole.UNINITIALIZED))
                                .heard("n3", peer(1000)),
                        "election.wins"),
                row(
                        "not named by failsafe, and the server of who is may be a primary soon",
                        race().set("failsafe_mode", true)
                                .failsafe("n1", "n3")
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.CRASHED, ServerRole.PRIMARY))
                                .heard("n3", peer(1000)),
                        "election.not-in-failsafe"));
    }

    private static Situations lastingRace() {
        return race().leaderlessFor(ofSeconds(61));
    }

    private static Stream<Arguments> needsOperator() {
        return Stream.of(
                row(
                        "no member leads for a minute, and this member may",
                        lastingRace().heardNobody(),
                        "election.wins"),
                row(
                        "no member leads for a minute, in pause",
                        lastingRace().paused(),
                        "election.paused"),
                row(
                        "no member leads for a minute, another is ahead",
                        lastingRace().heard("n3", peer(1001)),
                        "election.needs-person"),
                row(
                        "no member leads for a minute, and the server is still starting",
                        lastingRace().mute(Postmaster.STARTING),
                        "election.needs-person"),
                row(
                        "no member leads for a minute, not synchronous",
                        lastingRace().set("synchronous_mode", true).sync(0, "n1", "n3"),
                        "election.needs-person"),
                row(
                        "no member leads for less than two ttl, not synchronous",
                        lastingRace()
                                .set("ttl", 31)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n3"),
                        "election.not-synchronous"),
                row(
                        "no member leads for a minute, and there is nothing to lead with",
                        lastingRace().without(new DataDirectory.Empty()),
                        "election.needs-person"),
                row(
                        "a leader's clean stop takes long",
                        leader().mute(Postmaster.STOPPING)
                                .set("primary_start_timeout", 0)
                                .doingFor(ofSeconds(60), new Operation.StepDown(Optional.empty())),
                        "operation.under-way"));
    }
}
