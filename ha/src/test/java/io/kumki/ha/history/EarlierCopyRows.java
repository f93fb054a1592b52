package io.kumki.ha.history;

import static io.kumki.ha.RulesTest.RESTART;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.SYSID;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/**
 * The rows of {@code RulesTest} on data that was reverted to a snapshot. Local WAL ends at 1000.
 */
public final class EarlierCopyRows {

    private EarlierCopyRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(leading(), withoutKey(), electing(), rejoining()).flatMap(rows -> rows);
    }

    /** What n1 published as the primary. n2 had confirmed all of it. */
    static ClusterStatus published(long position) {
        return published(position, SYSID, 2);
    }

    private static ClusterStatus published(long position, String identifier, int timeline) {
        Lsn lsn = new Lsn(position);
        return new ClusterStatus(Optional.of(lsn), new TreeMap<>(Map.of("n2", lsn)), List.of())
                .withWriter(
                        Optional.of(
                                new ClusterStatus.Writer(
                                        new MemberName("n1"), identifier, timeline)));
    }

    private static Situations synchronous(Situations member) {
        return member.set("synchronous_mode", true).sync(0, "n1", "n2");
    }

    /** n1 as a standby that holds the leader key. */
    private static Situations restarted() {
        return standby().named("n1").answers(standbyAnswer(1000, false));
    }

    private static Situations formerLeader() {
        return synchronous(restarted()).vacant().heardNobody();
    }

    static Situations synchronousStandby() {
        return synchronous(standby()).answers(standbyAnswer(1000, false)).vacant().heardNobody();
    }

    private static Situations marked(Situations member) {
        return member.stopped(ClusterState.IN_PRODUCTION, false).markedAsCopy();
    }

    private static Stream<Arguments> leading() {
        return Stream.of(
                row(
                        "leader at its published position",
                        leader().status(published(1000)),
                        "leader.holds-lock"),
                row(
                        "leader behind its published position",
                        leader().status(published(1008)),
                        "fence.earlier-copy"),
                row(
                        "leader behind the position of a removed cluster",
                        leader().status(published(1008, "1", 2)),
                        "leader.holds-lock"),
                row(
                        "leader behind its position on an earlier timeline",
                        leader().status(published(1008, SYSID, 1)),
                        "leader.holds-lock"),
                row(
                        "leader with a snapshot of a stopped server",
                        leader().status(published(1008)).stopped(ClusterState.SHUT_DOWN, false),
                        "leader.earlier-copy-gives-up-lead"),
                row(
                        "leader behind its published position, and a failover names it",
                        leader().status(published(1008)).request("", "n1", ""),
                        "fence.earlier-copy"),
                row(
                        "elected standby that replays after its timeline check",
                        synchronousStandby()
                                .held("n2")
                                .status(published(1008))
                                .memory(m -> m.inLeader(it -> it.withArchiveChecked(true))),
                        "leader.promotes"),
                row(
                        "leader with a marked copy",
                        marked(leader()),
                        "leader.earlier-copy-gives-up-lead"),
                row(
                        "leader with a snapshot of a standby",
                        synchronous(restarted()).status(published(1008)),
                        "leader.earlier-copy-gives-up-lead"),
                row(
                        "leader with a snapshot of an asynchronous standby",
                        restarted().status(published(1008)),
                        "leader.accepts-earlier-copy"),
                row(
                        "snapshot that an operator made the leader",
                        synchronous(restarted()).status(published(1008)).request("", "n1", ""),
                        "leader.accepts-earlier-copy"));
    }

    private static Stream<Arguments> withoutKey() {
        return Stream.of(
                row(
                        "primary in pause, an earlier copy of the leader's data",
                        leader().vacant().noLease().paused().status(published(1008)),
                        "fence.earlier-copy"),
                row(
                        "marked copy, started by hand as a standby",
                        restarted().vacant().paused().markedAsCopy(),
                        "fence.earlier-copy"),
                row(
                        "marked copy, no leader",
                        marked(leader().vacant().noLease()),
                        "data.earlier-copy"),
                row(
                        "marked copy, etcd is silent",
                        marked(leader().silent().noLease()),
                        "store.reader-goes-on"),
                row(
                        "restart of an earlier copy in pause",
                        leader().vacant()
                                .noLease()
                                .paused()
                                .stopped(ClusterState.SHUT_DOWN, false)
                                .recoveredOn(2)
                                .status(published(1008))
                                .command(RESTART),
                        "restart.would-start-old-data"));
    }

    private static Stream<Arguments> electing() {
        return Stream.of(
                row(
                        "former leader with all its WAL",
                        formerLeader().status(published(1000)),
                        "election.wins"),
                row(
                        "former leader, reverted to a snapshot",
                        formerLeader().status(published(1008)),
                        "election.earlier-copy"),
                row(
                        "former leader that crashed within a WAL record",
                        formerLeader().status(published(8192)),
                        "election.wins"),
                row(
                        "former leader that lacks more than a WAL record",
                        formerLeader().status(published(16L << 20)),
                        "election.earlier-copy"),
                row(
                        "snapshot that an operator chooses",
                        formerLeader().status(published(1008)).request("", "n1", ""),
                        "election.requested"),
                row(
                        "synchronous standby with all that it confirmed",
                        synchronousStandby().status(published(1000)),
                        "election.wins"),
                row(
                        "synchronous standby, reverted to a snapshot",
                        synchronousStandby().status(published(1008)),
                        "election.earlier-copy"),
                row(
                        "delayed synchronous standby that hasn't replayed all",
                        synchronousStandby()
                                .answers(Situations.delayedAnswer())
                                .status(published(1008)),
                        "election.wins"));
    }

    private static Stream<Arguments> rejoining() {
        return Stream.of(
                row("marked copy, another member leads", marked(standby()), "rejoin.needs-hand"),
                row(
                        "marked copy that may be replaced",
                        marked(standby()).rejoin(true, false, true).without("n3"),
                        "rejoin.clones"),
                row(
                        "marked copy that may be replaced, in pause",
                        marked(standby()).rejoin(true, false, true).paused(),
                        "rejoin.needs-hand"));
    }
}
