package io.kumki.ha.lifecycle;

import static io.kumki.ha.RulesTest.EMPTY;
import static io.kumki.ha.RulesTest.END;
import static io.kumki.ha.RulesTest.formerPrimary;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.POSITION;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standbyAnswer;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** Planned stops and starts, and an etcd that has lost its data. */
public final class OrdinaryDayRows {

    private static final String RESUMES = "election.primary-takes-key-back";
    private static final String AS_STANDBY = "recovery.starts-for-election";
    private static final String WAITS = "identity.standby-waits-for-primary";

    private OrdinaryDayRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(stops(), resumes(), starts(), emptyEtcd()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> stops() {
        return Stream.of(
                row("the leader ends before it chose a standby", ending(), "sync.leaves-duty"),
                row("it has chosen one", ending().sync(0, "n1", "n2"), "shutdown.stops-server"),
                row(
                        "it has no standby",
                        ending().without("n2").without("n3"),
                        "shutdown.stops-server"),
                row("no standby comes", ending().leavingFor(ofSeconds(7)), "shutdown.stops-server"),
                row(
                        "the server can't be killed",
                        ending().steppingDown(Optional.empty(), Optional.of("failed")),
                        "shutdown.ends"),
                row("etcd is slow after the stop", unreleasedFor(3), "leader.waits-for-etcd"),
                row("etcd stays away", unreleasedFor(4), "shutdown.ends"),
                row(
                        "the old primary archives",
                        archiving().yields(ofSeconds(1)),
                        "operation.under-way"),
                row("it archives for long", archiving(), "fence.another-leads"),
                row(
                        "it archives, and its agent ends",
                        archiving().command(END),
                        "shutdown.waits-for-server"),
                row(
                        "it archives, and commits wait for it",
                        archiving()
                                .yields(ofSeconds(1))
                                .without("n3")
                                .set("synchronous_mode", true)
                                .set("synchronous_mode_strict", true),
                        "fence.another-leads"),
                row(
                        "it was started again",
                        archiving().command(END).mute(Postmaster.STARTING),
                        "fence.another-leads"));
    }

    private static Stream<Arguments> resumes() {
        ClusterStatus unreleased = status("n2", Optional.empty());
        return Stream.of(
                row("the last leader starts", stopped("n2"), RESUMES),
                row(
                        "it has a new name",
                        stopped("old").set("synchronous_mode", true).sync(0, "old"),
                        RESUMES),
                row(
                        "it has a new name in failsafe mode",
                        stopped("old").set("failsafe_mode", true).failsafe("old"),
                        RESUMES),
                row("another member took the sync key", stopped("n2").sync(0, "n3"), AS_STANDBY),
                row(
                        "another member is on a later timeline",
                        stopped("n2").heard("n3", peer(1000)),
                        AS_STANDBY),
                row(
                        "its data ends elsewhere",
                        stopped("n2").status(status("n2", Optional.of(new Lsn(2000)))),
                        AS_STANDBY),
                row(
                        "it may not lead any more",
                        stopped("n2").tagged(Map.of("nofailover", true)),
                        AS_STANDBY),
                row(
                        "another member may have been promoted",
                        stopped("n2").status(unreleased),
                        AS_STANDBY),
                row("the only member couldn't release the key", only().status(unreleased), RESUMES),
                row(
                        "its former lease still runs",
                        only().status(unreleased).namesakeLeads(),
                        "identity.waits-for-lease"),
                row("an existing server is adopted", stopped("n2").neverLed().newcomer(), RESUMES),
                row(
                        "etcd is empty, but the data has been in a cluster",
                        stopped("n2").neverLed(),
                        AS_STANDBY),
                row(
                        "an existing server joins a cluster that has had a leader",
                        stopped("n2").status(unreleased).newcomer(),
                        AS_STANDBY),
                row("a server without etcd starts", only().status(ClusterStatus.NONE), RESUMES));
    }

    private static Stream<Arguments> starts() {
        ClusterStatus released = status("n1", Optional.of(POSITION));
        return Stream.of(
                row(
                        "a standby that is behind starts first",
                        behind(),
                        "election.lacks-last-record"),
                row(
                        "the leader ended cleanly",
                        behind().ledBy("n1").status(released).vacantFor(ofSeconds(59)),
                        "election.lacks-last-record"),
                row(
                        "the leader doesn't return",
                        behind().status(released).vacantFor(ofSeconds(60)),
                        "election.wins"),
                row(
                        "the archive lacks the shutdown checkpoint",
                        race().heardNobody().status(status("n1", Optional.of(new Lsn(1040)))),
                        "election.lacks-last-record"),
                row(
                        "the standby has everything",
                        race().heardNobody().status(released),
                        "election.wins"));
    }

    private static Stream<Arguments> emptyEtcd() {
        return Stream.of(
                row(
                        "etcd is empty, and the primary was demoted",
                        emptied().demoted().noCluster(),
                        "identity.introduces-cluster"),
                row(
                        "a standby saw etcd lose its data",
                        emptied().noCluster().setBackAsynchronous(),
                        "identity.introduces-cluster"),
                row("the primary is late", emptied().vacantFor(ofSeconds(40)), WAITS),
                row(
                        "an operator chooses a standby",
                        emptied().noCluster().request("", "n2", ""),
                        "election.requested"),
                row("a former primary has a slot for a missing member", emptied().demoted(), WAITS),
                row(
                        "a former primary keeps no slots",
                        emptied()
                                .demoted()
                                .answers(standbyAnswer(1000, false))
                                .set("member_slots_ttl", 0),
                        WAITS),
                row(
                        "a former primary is tagged nostream",
                        emptied()
                                .demoted()
                                .tagged(Map.of("nostream", true))
                                .vacantFor(ofSeconds(30)),
                        "election.wins"),
                row(
                        "that member doesn't return",
                        emptied().demoted().vacantFor(ofSeconds(30)),
                        "election.wins"),
                row(
                        "an empty disk beside a standby",
                        race().neverLed().noCluster().without(EMPTY),
                        "data.waits-for-leader"));
    }

    private static Situations ending() {
        return leader().set("synchronous_mode", true).sync(0, "n1").command(END);
    }

    private static Situations unreleasedFor(int seconds) {
        return ending().silent()
                .stopped(LocalServer.ClusterState.SHUT_DOWN, false)
                .steppingDown(Optional.of(ofSeconds(seconds)), Optional.empty());
    }

    private static Situations archiving() {
        return leader().held("n2")
                .mute(Postmaster.STOPPING)
                .doing(new Operation.StepDown(Optional.empty()), POSITION);
    }

    private static Situations stopped(String name) {
        return formerPrimary()
                .vacant()
                .heardNobody()
                .history(new TimelineHistory(true, List.of()))
                .status(status(name, Optional.of(POSITION)));
    }

    private static Situations only() {
        return stopped("n2").without("n1").without("n3");
    }

    private static Situations behind() {
        return race().answers(standbyAnswer(900, false)).heardNobody();
    }

    private static Situations emptied() {
        return race().neverLed()
                .without("n1")
                .without("n3")
                .answers(
                        standbyAnswer(
                                1000,
                                false,
                                Situations.physicalSlot("n1", false, POSITION, false, "")));
    }

    private static ClusterStatus status(String name, Optional<Lsn> shutdown) {
        return new ClusterStatus(Optional.of(POSITION), new TreeMap<>(), List.of(name))
                .withWriter(
                        Optional.of(
                                new ClusterStatus.Writer(
                                        new MemberName(name), Situations.SYSID, 1, shutdown)));
    }
}
