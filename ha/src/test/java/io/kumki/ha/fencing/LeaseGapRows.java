package io.kumki.ha.fencing;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LeaseGap;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.PeerAnswer;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** The rows of {@code RulesTest} where a member still has the leader key after its lease ended. */
public final class LeaseGapRows {

    /** The revision at which {@link Situations} creates the leader key. */
    private static final long TERM = 5;

    private LeaseGapRows() {}

    private static Situations leaseEnded(Situations given, long term) {
        return given.memory(m ->
                m.inLeader(
                        it -> it.withLeaseGap(new LeaseGap(term, NOW - 1, OptionalLong.empty()))));
    }

    private static Situations back() {
        return leaseEnded(standby().held("n2"), TERM);
    }

    private static Situations backFor(int seconds) {
        OptionalLong until = OptionalLong.of(NOW + ofSeconds(50 - seconds).toNanos());
        return standby()
                .held("n2")
                .memory(m -> m.inLeader(it -> it.withLeaseGap(new LeaseGap(TERM, NOW + 1, until))));
    }

    private static Situations stoppedAndBack() {
        return leaseEnded(leader().stopped(ClusterState.SHUT_DOWN, false), TERM);
    }

    private static Situations newAgent() {
        return standby().held("n2").newAgent();
    }

    public static Stream<Arguments> all() {
        return Stream.of(
                row(
                        "its lease ended, and etcd still has its key",
                        back(),
                        "leader.asks-after-absence"),
                row(
                        "its lease ended, and etcd still has its key, and its primary is down",
                        stoppedAndBack(),
                        "leader.asks-after-absence"),
                row(
                        "back, and an operator restarts its stopped primary",
                        stoppedAndBack()
                                .command(
                                        new OperatorCommand.RestartNow(
                                                ScheduledRestart.Conditions.NONE)),
                        "restart.waits-after-absence"),
                row(
                        "a new agent finds its key, and its server is a standby",
                        newAgent(),
                        "leader.asks-after-absence"),
                row(
                        "a new agent, and a member doesn't answer",
                        newAgent().heard("n1", new PeerAnswer.Unreachable("no answer")),
                        "leader.promotes"),
                row(
                        "a new agent, and another member is a primary",
                        newAgent().heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "leader.replaced-gives-up-lead"),
                row(
                        "back, and a primary that is cut off gives no position",
                        back().heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.RUNNING, ServerRole.DEMOTED)),
                        "leader.waits-after-absence"),
                row(
                        "elected again after its lease ended",
                        leaseEnded(standby().held("n2"), TERM - 1),
                        "leader.promotes"),
                row(
                        "back, and no member has led",
                        back().heard("n1", peer(1000)).heard("n3", peer(1000)),
                        "leader.promotes"),
                row(
                        "back, and a standby is stopped",
                        back().heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STOPPED, ServerRole.REPLICA)),
                        "leader.promotes"),
                row(
                        "back, and another primary is starting",
                        back().heard(
                                        "n1",
                                        new PeerAnswer.NoPosition(
                                                ServerState.STARTING, ServerRole.PRIMARY)),
                        "leader.waits-after-absence"),
                row(
                        "back, and a member doesn't answer",
                        backFor(49).heard("n1", new PeerAnswer.Unreachable("no answer")),
                        "leader.waits-after-absence"),
                row(
                        "back for longer than a lost lease lasts",
                        backFor(50).heard("n1", new PeerAnswer.Unreachable("no answer")),
                        "leader.promotes"),
                row(
                        "back, and a failover by hand names it",
                        back().request("", "n2", ""),
                        "leader.promotes"),
                row(
                        "back, and another member is a primary",
                        back().heard("n1", peer(true, 0, 2, Tags.NONE)),
                        "leader.replaced-gives-up-lead"),
                row(
                        "back, and another member has a later timeline",
                        backFor(50).heard("n3", peer(false, 1000, 3, Tags.NONE)),
                        "leader.replaced-gives-up-lead"));
    }
}
