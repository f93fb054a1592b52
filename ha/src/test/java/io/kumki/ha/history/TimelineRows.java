package io.kumki.ha.history;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.AfterOperation;
import io.kumki.ha.Situations;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Timelines;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * The rows of {@code RulesTest} where a member has replayed a timeline from the archive. The
 * cluster's is 2.
 */
public final class TimelineRows {

    private static final TimelineHistory SKIPPED_2 =
            new TimelineHistory(true, List.of(ended(1, ""), ended(2, "skipped: in the archive")));

    private TimelineRows() {}

    private static TimelineHistory.Entry ended(int timeline, String reason) {
        return new TimelineHistory.Entry(
                timeline, new Lsn(500), reason, Optional.empty(), Optional.empty());
    }

    public static Stream<Arguments> all() {
        return Stream.of(onForeignTimeline(), withoutArchive(), unpublished(), besideOne())
                .flatMap(rows -> rows);
    }

    /** A standby with an archive that has replayed this timeline, and streams nothing. */
    static Answer.Standby replayed(int timeline) {
        return on(timeline, true);
    }

    private static Answer.Standby on(int timeline, boolean restoreCommand) {
        return new Answer.Standby(
                Situations.INFO,
                timeline,
                new Lsn(1000),
                new Lsn(5000),
                Optional.empty(),
                false,
                Optional.empty(),
                restoreCommand,
                false,
                List.of(),
                true);
    }

    private static Situations race() {
        return standby().vacant().answers(replayed(3));
    }

    private static Situations lastLeaderTold(boolean told) {
        return race().ledBy("n1")
                .memory(m ->
                        m.inHistory(
                                it -> it.withTimelines(new Timelines(2, true, 5, told, 0, false))));
    }

    static Situations synchronousOnNext(boolean told) {
        return lastLeaderTold(told)
                .answers(on(3, false))
                .set("synchronous_mode", true)
                .sync(0, "n1", "n2");
    }

    private static Stream<Arguments> unpublished() {
        return Stream.of(
                row(
                        "a synchronous standby streamed a timeline that etcd doesn't show",
                        synchronousOnNext(true),
                        "election.unpublished-timeline"),
                row(
                        "the leader in an outdated sync key streamed a later timeline",
                        synchronousOnNext(true).sync(0, "n2", "n1"),
                        "election.unpublished-timeline"),
                row(
                        "it began the unpublished timeline itself",
                        synchronousOnNext(true).sync(0, "n2"),
                        "election.asks-everybody"),
                row(
                        "it streamed from a server that was promoted by hand in pause",
                        synchronousOnNext(true).paused(),
                        "election.paused"),
                row(
                        "it streamed from a leader that was lost before it published its timeline",
                        synchronousOnNext(false),
                        "election.asks-everybody"),
                row(
                        "a failover by hand to a member on an unpublished timeline",
                        synchronousOnNext(true).request("", "n2", "").heardNobody(),
                        "election.requested"));
    }

    private static Timelines foreignBeforeElection() {
        Timelines before = TimelineCheck.refresh(race().get());
        return TimelineCheck.refresh(
                race().ledBy("n1")
                        .held("n3")
                        .memory(m -> m.inHistory(it -> it.withTimelines(before)))
                        .get());
    }

    private static Timelines afterForeignReport() {
        return TimelineCheck.refresh(lastLeaderTold(false).heard("n1", foreignPeer()).get());
    }

    private static PeerAnswer.Reached foreignPeer() {
        return peer(false, 5000, 3, Tags.NONE).withForeignTimeline(Optional.of("a test restore"));
    }

    private static Situations elected() {
        return standby().held("n2").answers(replayed(2));
    }

    private static Stream<Arguments> onForeignTimeline() {
        return Stream.of(
                row(
                        "the last leader returns, and calls this timeline foreign",
                        lastLeaderTold(false).heard("n1", foreignPeer()),
                        "election.foreign-timeline"),
                row(
                        "the last leader called this timeline foreign, and is gone again",
                        race().ledBy("n1")
                                .memory(m ->
                                        m.inHistory(it -> it.withTimelines(afterForeignReport()))),
                        "election.foreign-timeline"),
                row("elected, and it has an archive", elected(), "leader.keeps-timeline"),
                row(
                        "elected, but a survivor has continued the cluster",
                        elected().survivor(3),
                        "leader.foreign-timeline-gives-up-lead"),
                row(
                        "elected on the survivor's line",
                        elected().survivor(2),
                        "leader.keeps-timeline"),
                row(
                        "a survivor has continued the cluster",
                        race().answers(replayed(2)).survivor(3),
                        "election.foreign-timeline"),
                row(
                        "a failover by hand gives up the survivor",
                        race().answers(replayed(2)).survivor(3).request("", "n2", "").heardNobody(),
                        "election.requested"),
                row(
                        "elected after a leader that published no timeline",
                        elected()
                                .memory(m ->
                                        m.inHistory(it ->
                                                it.withTimelines(
                                                        new Timelines(
                                                                2, true, 5, false, 0, false)))),
                        "leader.keeps-timeline"),
                row(
                        "elected, and the archive was checked",
                        elected().memory(m -> m.inLeader(it -> it.withArchiveChecked(true))),
                        "leader.promotes"),
                row(
                        "elected, and the archive couldn't be checked",
                        elected()
                                .memory(m ->
                                        AfterOperation.of(
                                                m,
                                                new Situation.Ongoing(
                                                        new Operation.KeepTimeline(
                                                                2, ArchivePatience.FULL),
                                                        0,
                                                        Optional.empty()),
                                                new OperationOutcome.Failed("disk error"),
                                                Duration.ofSeconds(30),
                                                Situations.NOW)),
                        "leader.gives-up-after-failed-promotion"),
                row(
                        "elected for a switchover, and it has an archive",
                        elected().request("n1", "n2", ""),
                        "leader.promotes"),
                row(
                        "replayed a timeline that no leader began",
                        race(),
                        "election.foreign-timeline"),
                row(
                        "replayed a timeline that no leader began, and no member answers",
                        race().heardNobody(),
                        "election.foreign-timeline"),
                row(
                        "replayed the cluster's timeline from the archive",
                        race().answers(replayed(2)),
                        "election.asks-everybody"),
                row(
                        "a failover by hand to a member on a foreign timeline",
                        race().request("", "n2", "").heardNobody(),
                        "election.requested"),
                row(
                        "a switchover to a member on a foreign timeline",
                        race().request("n1", "n2", "").heardNobody(),
                        "election.foreign-timeline"),
                row(
                        "on a foreign timeline, and a failover by hand names another",
                        race().request("", "n3", ""),
                        "election.foreign-timeline"),
                row(
                        "on a later timeline than the last leader",
                        lastLeaderTold(true),
                        "election.foreign-timeline"),
                row(
                        "on a later timeline, and the last leader never told its own",
                        lastLeaderTold(false),
                        "election.asks-everybody"),
                row(
                        "on a later timeline, and the last leader is a stopped standby",
                        lastLeaderTold(false)
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPED, ServerRole.REPLICA)),
                        "election.unconfirmed-timeline"),
                row(
                        "on a later timeline, and the last leader is an unreachable standby",
                        lastLeaderTold(false)
                                .member("n1", "replica", Tags.NONE)
                                .heard("n1", new PeerAnswer.Unreachable("no answer")),
                        "election.unconfirmed-timeline"),
                row(
                        "on a later timeline, and the last leader is lost",
                        lastLeaderTold(false)
                                .without("n1")
                                .heard("n1", new PeerAnswer.Unreachable("no answer")),
                        "election.wins"),
                row(
                        "on a later timeline, and the last leader is a crashed primary",
                        lastLeaderTold(false)
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.CRASHED, ServerRole.DEMOTED)),
                        "election.wins"),
                row(
                        "a failover by hand while the last leader is a stopped standby",
                        lastLeaderTold(false)
                                .request("", "n2", "")
                                .heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPED, ServerRole.REPLICA)),
                        "election.requested"),
                row(
                        "on a later timeline, and the last leader is back without one",
                        lastLeaderTold(false).heard("n1", peer(1000)),
                        "election.foreign-timeline"),
                row(
                        "on a later timeline since before the last election",
                        race().memory(m ->
                                m.inHistory(it -> it.withTimelines(foreignBeforeElection()))),
                        "election.foreign-timeline"),
                row(
                        "on a timeline that a leader had, and the restored etcd doesn't know",
                        race().memory(m ->
                                m.inHistory(it ->
                                        it.withTimelines(
                                                new Timelines(3, true, 5, true, 0, false)))),
                        "election.asks-everybody"),
                row(
                        "on a timeline that a promotion skipped",
                        race().answers(replayed(2)).history(SKIPPED_2),
                        "election.foreign-timeline"),
                row(
                        "on a timeline from the archive, and etcd has no history",
                        race().history(TimelineHistory.UNKNOWN),
                        "election.asks-everybody"),
                row(
                        "on a later timeline in a standby cluster",
                        race().set("standby_cluster", Map.of("host", "remote")),
                        "election.asks-everybody"),
                row(
                        "on a foreign timeline with the leader key",
                        standby().held("n2").answers(replayed(3)),
                        "leader.foreign-timeline-gives-up-lead"),
                row(
                        "on a foreign timeline with the leader key, by a failover by hand",
                        standby().held("n2").answers(replayed(3)).request("", "n2", ""),
                        "leader.promotes"));
    }

    private static Stream<Arguments> withoutArchive() {
        return Stream.of(
                row(
                        "got a timeline that no leader began through a cascade",
                        race().answers(on(3, false)).tagged(Map.of("replicatefrom", "n3")),
                        "election.foreign-timeline"),
                row(
                        "replayed a timeline that no leader began, and lost its restore_command",
                        race().answers(on(3, false))
                                .memory(m ->
                                        m.inHistory(it ->
                                                it.withTimelines(
                                                        TimelineCheck.refresh(race().get())))),
                        "election.foreign-timeline"),
                row(
                        "on a later timeline that only a leader can have sent",
                        race().answers(on(3, false)),
                        "election.asks-everybody"));
    }

    private static Stream<Arguments> besideOne() {
        return Stream.of(
                row(
                        "nostream, on a later timeline than the leader",
                        standby().answers(replayed(3)).tagged(Map.of("nostream", true)),
                        "follower.reads-foreign-timeline"),
                row(
                        "nostream, on a later timeline than the leader in a restored etcd",
                        standby()
                                .answers(replayed(3))
                                .tagged(Map.of("nostream", true))
                                .setBackSince(Duration.ZERO, false),
                        "follower.reads-archive"),
                row(
                        "another has more, on a foreign timeline",
                        standby().vacant().heard("n3", foreignPeer()),
                        "election.wins"),
                row(
                        "another has a later timeline, and it isn't known whose",
                        standby().vacant().heard("n3", peer(false, 5000, 3, Tags.NONE)),
                        "election.other-has-later-timeline"),
                row(
                        "a primary without the key, and a member on a foreign timeline",
                        leader().vacant().noLease().heard("n3", foreignPeer()),
                        "election.primary-takes-key-back"),
                row(
                        "a crashed primary with a new agent, and a member on a foreign timeline",
                        leader().stopped(ClusterState.IN_PRODUCTION, false)
                                .newAgent()
                                .heard("n3", foreignPeer()),
                        "recovery.restarts-crashed-primary"),
                row(
                        "only a member on a foreign timeline could take over",
                        leader().stopped(ClusterState.IN_PRODUCTION, false)
                                .crashedFor(Duration.ofMinutes(10))
                                .without("n2")
                                .heard("n3", foreignPeer()),
                        "recovery.restarts-crashed-primary"));
    }
}
