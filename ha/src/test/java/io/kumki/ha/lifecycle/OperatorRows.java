package io.kumki.ha.lifecycle;

import static io.kumki.ha.RulesTest.ASSESS;
import static io.kumki.ha.RulesTest.END;
import static io.kumki.ha.RulesTest.RESTART;
import static io.kumki.ha.RulesTest.formerPrimary;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.reinit;
import static io.kumki.ha.RulesTest.restart;
import static io.kumki.ha.RulesTest.restartOf;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stoppedLeader;
import static io.kumki.ha.RulesTest.stoppedStandby;
import static io.kumki.ha.RulesTest.synchronous;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.dcs.cluster.ScheduledRestart.Conditions;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.StandbyTarget;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** Operators' commands, and operations that are running. */
public final class OperatorRows {

    private static final Operation FOLLOW = new Operation.Follow(StandbyTarget.NOBODY);

    private OperatorRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(operator(), shutdown(), ongoing()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> operator() {
        return Stream.of(
                row(
                        "a reinitialization that etcd doesn't show yet",
                        standby().command(reinit(false)),
                        "reinitialize.announces"),
                row("restart", leader().command(RESTART), "restart.restarts"),
                row("restart in pause", leader().paused().command(RESTART), "restart.restarts"),
                row("restart while busy", standby().doing(ASSESS).command(RESTART), "restart.busy"),
                row(
                        "restart right after a changed recovery setting",
                        standby().doing(FOLLOW).command(RESTART),
                        "operation.delays-command"),
                row(
                        "reinit right after a changed recovery setting",
                        standby().doing(FOLLOW).command(reinit(false)),
                        "operation.delays-command"),
                row(
                        "restart while a changed recovery setting hangs",
                        standby().doingFor(Duration.ofSeconds(5), FOLLOW).command(RESTART),
                        "restart.busy"),
                row("older than", leader().command(restart("15.5")), "restart.restarts"),
                row(
                        "not older than",
                        leader().command(restart("15.4")),
                        "restart.conditions-not-met"),
                row("no version", leader().command(restart("15")), "restart.conditions-not-met"),
                row("of a primary", leader().command(restartOf("primary")), "restart.restarts"),
                row(
                        "of a replica, on the primary",
                        leader().command(restartOf("replica")),
                        "restart.conditions-not-met"),
                row("of a replica", standby().command(restartOf("replica")), "restart.restarts"),
                row(
                        "if one is pending, and none is",
                        leader().command(
                                        new OperatorCommand.RestartNow(
                                                new Conditions(
                                                        Optional.empty(),
                                                        Optional.empty(),
                                                        OptionalInt.empty(),
                                                        true,
                                                        WaitLimit.DEFAULT))),
                        "restart.conditions-not-met"),
                row(
                        "stopped former primary",
                        formerPrimary().command(RESTART),
                        "restart.would-start-a-second-primary"),
                row("stopped standby", stoppedStandby().command(RESTART), "restart.restarts"),
                row(
                        "starting",
                        standby().mute(Postmaster.STARTING).command(RESTART),
                        "restart.still-starting"),
                row(
                        "reinit",
                        standby().command(reinit(false)).copying("n2"),
                        "reinitialize.clones"),
                row(
                        "reinit of a standby that doesn't come up",
                        standby().mute(Postmaster.STARTING).command(reinit(false)).copying("n2"),
                        "reinitialize.clones"),
                row(
                        "reinit during the leader's promotion",
                        duringPromotion().command(reinit(true)),
                        "reinitialize.announces"),
                row(
                        "reinit, and the leader's promotion doesn't end",
                        duringPromotion()
                                .memory(m ->
                                        m.inStandby(it ->
                                                it.withAnnouncedSinceNanos(
                                                        OptionalLong.of(
                                                                Situations.NOW
                                                                        - ofSeconds(5).toNanos()))))
                                .command(reinit(true)),
                        "reinitialize.leader-not-promoted"),
                row(
                        "restart of a synchronous standby",
                        synchronous("n1", "n2").command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "restart in pause of a synchronous standby",
                        synchronous("n1", "n2").paused().command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "reinit of a synchronous standby",
                        synchronous("n1", "N2").command(reinit(false)),
                        "sync.leaves-duty"),
                row(
                        "restart of another than the synchronous standby",
                        synchronous("n1", "n3").command(RESTART),
                        "restart.restarts"),
                row(
                        "reinit, and the leader takes too long",
                        synchronous("n1", "n2").leavingFor(ofSeconds(21)).command(reinit(false)),
                        "reinitialize.in-duty"),
                row(
                        "the leader takes too long",
                        synchronous("n1", "n2").leavingFor(ofSeconds(21)).command(RESTART),
                        "restart.restarts"),
                row(
                        "the leader may take it off yet",
                        synchronous("n1", "n2").leavingFor(ofSeconds(20)).command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "the key has let go of it, the leader's server may not have",
                        synchronous("n1", "n3").leavingFor(ofSeconds(1)).command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "the key has let go of it a moment ago",
                        synchronous("n1", "n3").freeFor(ofMillis(999)).command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "the key let go of it, and the leader's server has by now",
                        synchronous("n1", "n3").freeFor(ofSeconds(1)).command(RESTART),
                        "restart.restarts"),
                row(
                        "the key let go of it and took it again",
                        synchronous("n1", "n2").freeFor(ofSeconds(1)).command(RESTART),
                        "sync.leaves-duty"),
                row(
                        "the key is of an earlier leader",
                        synchronous("n3", "n2").command(RESTART),
                        "restart.restarts"),
                row(
                        "no member leads",
                        synchronous("n1", "n2").vacant().command(RESTART),
                        "restart.restarts"),
                row(
                        "it doesn't confirm anyway",
                        synchronous("n1", "n2").tagged(Map.of("nosync", true)).command(RESTART),
                        "restart.restarts"),
                row(
                        "synchronous replication was switched off",
                        synchronous("n1", "n2").set("synchronous_mode", false).command(RESTART),
                        "restart.restarts"),
                row(
                        "the synchronous leader itself",
                        leader().set("synchronous_mode", true).sync(0, "n1", "n2").command(RESTART),
                        "restart.restarts"),
                row("reinit leader", leader().command(reinit(false)), "reinitialize.is-leader"),
                row("reinit, no leader", race().command(reinit(false)), "reinitialize.no-leader"),
                row(
                        "reinit while busy",
                        standby().doing(ASSESS).command(reinit(false)),
                        "reinitialize.busy"),
                row(
                        "reinit with force",
                        standby().doing(ASSESS).command(reinit(true)),
                        "reinitialize.ends-operation"));
    }

    private static Stream<Arguments> shutdown() {
        return Stream.of(
                row("running", leader().command(END), "shutdown.stops-server"),
                row(
                        "a synchronous standby",
                        synchronous("n1", "n2").command(END),
                        "sync.leaves-duty"),
                row(
                        "a synchronous standby, etcd silent",
                        synchronous("n1", "n2").silent().command(END),
                        "shutdown.stops-server"),
                row("in pause", leader().paused().command(END), "shutdown.in-pause"),
                row(
                        "stopping",
                        leader().command(END).doing(new Operation.StepDown(Optional.empty())),
                        "shutdown.waits-for-server"),
                row("busy", standby().command(END).doing(ASSESS), "shutdown.ends-operation"),
                row("stopped holder", stoppedLeader().command(END), "shutdown.gives-up-lead"),
                row("stopped", stoppedStandby().command(END), "shutdown.ends"),
                row(
                        "stopping, and a member has all",
                        leader().command(END)
                                .mute(LocalServer.Postmaster.STOPPING)
                                .doing(
                                        new Operation.StepDown(Optional.empty()),
                                        Situations.POSITION)
                                .steppingDown(Optional.empty(), Optional.empty())
                                .heard("n2", peer(1000)),
                        "switchover.hands-over"));
    }

    private static Stream<Arguments> ongoing() {
        return Stream.of(
                row("any", standby().doing(ASSESS), "operation.under-way"),
                row(
                        "promotion with the key",
                        standby().held("n2").doing(new Operation.Promote()),
                        "operation.under-way"),
                row(
                        "promotion without it",
                        race().doing(new Operation.Promote()),
                        "promote.lost-the-key"));
    }

    private static Situations duringPromotion() {
        return standby().member("n1", "replica", Tags.NONE).copying("n2");
    }
}
