package io.kumki.ha.standby;

import static io.kumki.ha.RulesTest.DIVERGED;
import static io.kumki.ha.RulesTest.FITS;
import static io.kumki.ha.RulesTest.ON_NEXT;
import static io.kumki.ha.RulesTest.STALLED;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Rejoin;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** The member n2, after n1 has taken over from n3 or from n2 itself. */
public final class AfterFailoverRows {

    private static final String FOLLOWS = "follower.changes-upstream";
    private static final String LEAVES = "follower.leaves-former-leader";
    private static final String ABSTAINS = "election.not-synchronous";
    private static final String RECOVERS = "rejoin.recovers-crash";
    private static final String WEIGHS = "rejoin.weighs-copy";
    private static final String COPIES = "rejoin.copies-instead-of-rewind";

    private AfterFailoverRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(following(), election(), copying()).flatMap(rows -> rows);
    }

    private static Situations other() {
        return standby().followsAnother().wrote("n3", 2);
    }

    private static Situations beforePromotion(long replayedByWinner) {
        return other().member("n1", "replica", Tags.NONE)
                .walOf("n1", "n3", 2)
                .replayedBy("n1", replayedByWinner);
    }

    private static Situations afterPromotion() {
        return other().streams("n1", Optional.empty(), 3);
    }

    private static Situations connecting() {
        return standby()
                .answers(STALLED)
                .wrote("n3", 2)
                .streams("n1", Optional.empty(), 3)
                .walOf("n1", "n3", 2);
    }

    private static Situations rewoundToAnother() {
        return standby()
                .stopped(ClusterState.IN_ARCHIVE_RECOVERY, true)
                .recoveredOn(2)
                .wrote("n3", 2)
                .rejoining(it -> it.withRewound(true));
    }

    private static Stream<Arguments> following() {
        return Stream.of(
                row("the winner has replayed all of the local WAL", beforePromotion(1000), FOLLOWS),
                row("the winner may have damaged WAL", beforePromotion(999), LEAVES),
                row(
                        "so the standby waits for the promotion",
                        beforePromotion(999).detached(),
                        "rejoin.waits-for-leader"),
                row(
                        "maintenance mode changes no upstream early",
                        beforePromotion(999).paused(),
                        "rejoin.waits-for-leader"),
                row(
                        "the new primary has its WAL from the same leader",
                        afterPromotion().walOf("n1", "n3", 2),
                        FOLLOWS),
                row(
                        "it has it from another one",
                        afterPromotion().walOf("n1", "n4", 2).detached(),
                        "rejoin.compares-logs"),
                row(
                        "or of another timeline",
                        afterPromotion().walOf("n1", "n3", 1).detached(),
                        "rejoin.compares-logs"),
                row("an older agent doesn't say", afterPromotion(), LEAVES),
                row(
                        "the stream is about to begin",
                        connecting().stalledFor(ofMillis(300)),
                        "rejoin.waits-for-stream"),
                row(
                        "it doesn't begin",
                        connecting().stalledFor(ofSeconds(1)),
                        "rejoin.compares-logs"),
                row(
                        "rewound during a second failover",
                        rewoundToAnother().member("n1", "replica", Tags.NONE),
                        "rejoin.waits-for-leader"),
                row("the second failover has ended", rewoundToAnother(), "rejoin.compares-logs"),
                row("and the WAL fits", rewoundToAnother().verdict(FITS), "rejoin.starts-standby"));
    }

    private static Situations outsider() {
        return other().set("synchronous_mode", true).sync(0, "n3", "n1").vacant();
    }

    private static Stream<Arguments> election() {
        return Stream.of(
                row(
                        "the lost leader's link may return",
                        outsider().silentMachine("n3"),
                        "election.leaves-former-leader"),
                row("the standby has left it", outsider().silentMachine("n3").detached(), ABSTAINS),
                row("a leader that answers may still send its last WAL", outsider(), ABSTAINS),
                row(
                        "a cascade keeps its upstream",
                        outsider().silentMachine("n3").tagged(Map.of("replicatefrom", "n1")),
                        ABSTAINS));
    }

    private static Situations crashed() {
        return standby()
                .stopped(ClusterState.IN_PRODUCTION, false)
                .streams("n1", Optional.empty(), 3)
                .redo(1L << 30);
    }

    private static Situations weighed(Situations s, int timeline, boolean quicker) {
        return s.rejoining(it ->
                it.withWeighedWith(
                                Optional.of(
                                        new Rejoin.VerdictLeader(
                                                Optional.of(new MemberName("n1")), timeline)))
                        .withCopyIsQuicker(quicker));
    }

    private static Stream<Arguments> copying() {
        return Stream.of(
                row("crashed with much WAL", crashed(), WEIGHS),
                row("crashed with little WAL", crashed().redo(1 << 20), RECOVERS),
                row("a copy is quicker", weighed(crashed(), 3, true), COPIES),
                row(
                        "the copy would force the leader's first checkpoint",
                        weighed(crashed(), 3, true).change("n1", FollowerRows::checkpointDue),
                        "rejoin.waits-for-checkpoint"),
                row(
                        "a rewind has followed the failed copy of an earlier failover",
                        weighed(crashed(), 3, true)
                                .rejoining(it ->
                                        it.withCloneFailures(1)
                                                .withRewind(0, true, OptionalLong.empty())
                                                .withRewound(false)),
                        COPIES),
                row("a rewind is quicker", weighed(crashed(), 3, false), RECOVERS),
                row("the estimate was for another timeline", weighed(crashed(), 2, true), WEIGHS),
                row(
                        "the copy has failed",
                        weighed(crashed(), 3, true).rejoining(it -> it.withCloneFailures(1)),
                        RECOVERS),
                row(
                        "no rewind is allowed, so no copy either",
                        weighed(crashed(), 3, true).rejoin(false, false, false),
                        RECOVERS),
                row(
                        "the leader has damaged pages",
                        weighed(crashed(), 3, true).unfitMember("n1"),
                        RECOVERS),
                row(
                        "a copy could be promoted",
                        weighed(crashed(), 3, true)
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n2"),
                        RECOVERS),
                row(
                        "the local timeline is newer",
                        weighed(crashed().streams("n1", Optional.empty(), 1), 1, true)
                                .set("synchronous_mode", true),
                        RECOVERS),
                row(
                        "a diverged standby is copied too",
                        weighed(
                                        standby()
                                                .answers(STALLED)
                                                .streams("n1", Optional.empty(), 3),
                                        3,
                                        true)
                                .rejoining(it -> it.withVerdict(DIVERGED, ON_NEXT)),
                        COPIES));
    }
}
