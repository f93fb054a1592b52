package io.kumki.ha.fencing;

import static io.kumki.ha.RulesTest.EMPTY;
import static io.kumki.ha.RulesTest.END;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stoppedLeader;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.LifecycleMemory.BootstrapStage;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** Lost leases, an unreachable etcd, and data or names of others. */
public final class FencingRows {

    private FencingRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(fencing(), silence(), identity()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> fencing() {
        return Stream.of(
                row("lease over: stops", leader().leaseLeft(ofMillis(0)), "fence.lease-ran-out"),
                row(
                        "the watchdog is due: stops",
                        leader().resetIn(ofMillis(0), ofSeconds(25)),
                        "fence.lease-ran-out"),
                row("lease left: leads", leader().leaseLeft(ofMillis(1)), "leader.holds-lock"),
                row(
                        "in pause a person decides",
                        leader().leaseLeft(ofMillis(-5)).paused(),
                        "leader.holds-lock"),
                row(
                        "promotion under way counts as writing",
                        standby().held("n2").leaseLeft(ofMillis(-5)).doing(new Operation.Promote()),
                        "fence.lease-ran-out"),
                row(
                        "a primary being started counts as writing",
                        stoppedLeader()
                                .leaseLeft(ofMillis(-5))
                                .doing(new Operation.StartPrimary(ofSeconds(9))),
                        "fence.lease-ran-out"),
                row(
                        "a primary being restarted counts as writing",
                        stoppedLeader()
                                .leaseLeft(ofMillis(-5))
                                .doing(new Operation.Restart(ofSeconds(9))),
                        "fence.lease-ran-out"),
                row("another leads", leader().held("n2"), "fence.another-leads"),
                row(
                        "a primary was started by hand during a copy",
                        leader().held("n2")
                                .doing(
                                        new Operation.Clone(
                                                Optional.empty(),
                                                Optional.empty(),
                                                false,
                                                ClonePurpose.REPLACE)),
                        "fence.another-leads"),
                row(
                        "another leads, and the local promotion runs",
                        standby().doing(new Operation.Promote()),
                        "fence.another-leads"),
                row(
                        "a server that can't be asked, and no standby",
                        leader().held("n2").mute(Postmaster.STARTING),
                        "fence.another-leads"),
                row(
                        "crash recovery in single-user mode serves no member",
                        leader().held("n2")
                                .mute(Postmaster.STARTING)
                                .doing(new Operation.SingleUserRecovery()),
                        "operation.under-way"),
                row(
                        "already being stopped hard",
                        leader().held("n2").doing(new Operation.FenceStop()),
                        "operation.under-way"));
    }

    private static Stream<Arguments> silence() {
        return Stream.of(
                row("lease left: waits", leader().silent(), "leader.waits-for-etcd"),
                row(
                        "failsafe: all must agree",
                        leader().silent().set("failsafe_mode", true).failsafe("n1", "n2", "n3"),
                        "failsafe.asks-members"),
                row(
                        "failsafe: all agreed a moment ago",
                        leader().silent()
                                .set("failsafe_mode", true)
                                .failsafe("n1", "n2")
                                .leaseLeft(ofSeconds(25)),
                        "failsafe.goes-on"),
                row(
                        "failsafe: not named itself",
                        leader().silent().set("failsafe_mode", true).failsafe("n2"),
                        "leader.waits-for-etcd"),
                row(
                        "failsafe: no member agreed up to the margin",
                        leader().silent()
                                .set("failsafe_mode", true)
                                .failsafe("n1", "n2")
                                .leaseLeft(ofSeconds(5)),
                        "leader.stops-before-lease-ends"),
                row(
                        "failsafe: the store refused the renewal",
                        leader().inDoubt("the key moved")
                                .set("failsafe_mode", true)
                                .failsafe("n1", "n2"),
                        "leader.waits-for-etcd"),
                row(
                        "just above the margin",
                        leader().silent().leaseLeft(ofMillis(5001)),
                        "leader.waits-for-etcd"),
                row(
                        "margin reached",
                        leader().silent().leaseLeft(ofMillis(5000)),
                        "leader.stops-before-lease-ends"),
                row(
                        "just above the margin before the watchdog's reset",
                        leader().silent().resetIn(ofMillis(5001), ofSeconds(25)),
                        "leader.waits-for-etcd"),
                row(
                        "margin before the watchdog's reset reached",
                        leader().silent().resetIn(ofMillis(5000), ofSeconds(25)),
                        "leader.stops-before-lease-ends"),
                row(
                        "a watchdog of half the ttl leaves a renewal its time",
                        leader().silent().resetIn(ofMillis(2501), ofSeconds(15)),
                        "leader.waits-for-etcd"),
                row(
                        "and half of that is for the stop",
                        leader().silent().resetIn(ofMillis(2500), ofSeconds(15)),
                        "leader.stops-before-lease-ends"),
                row(
                        "a watchdog that is due after the lease changes nothing",
                        leader().silent()
                                .leaseLeft(ofMillis(5001))
                                .resetIn(ofMillis(5002), ofSeconds(40)),
                        "leader.waits-for-etcd"),
                row(
                        "margin reached beside an operation",
                        leader().silent()
                                .leaseLeft(ofMillis(4000))
                                .doing(new Operation.StepDown(Optional.empty())),
                        "leader.stops-before-lease-ends"),
                row(
                        "already stopping",
                        leader().silent()
                                .leaseLeft(ofMillis(2000))
                                .doing(new Operation.StopInTime(ofSeconds(2))),
                        "store.stop-under-way"),
                row("no lease", leader().silent().noLease(), "store.stops-without-proof"),
                row(
                        "paused",
                        leader().silent().noLease().paused(),
                        "store.paused-keeps-everything"),
                row("standby", standby().silent(), "store.reader-goes-on"),
                row("demoted", stoppedLeader().silent().noLease(), "store.starts-read-only"),
                row(
                        "stopped, and whose data it is isn't known",
                        stoppedLeader().silent().noLease().noCluster(),
                        "store.reader-goes-on"),
                row(
                        "bootstrapping",
                        standby().silent().stage(new BootstrapStage.Won()),
                        "store.bootstrap-waits"),
                row(
                        "asked to end while etcd is silent",
                        standby().silent().command(END),
                        "shutdown.stops-server"),
                row(
                        "asked to end with lease left",
                        leader().silent().command(END),
                        "shutdown.stops-server"),
                row(
                        "asked to end, the margin comes first",
                        leader().silent().leaseLeft(ofMillis(4000)).command(END),
                        "leader.stops-before-lease-ends"));
    }

    private static Stream<Arguments> identity() {
        return Stream.of(
                row(
                        "foreign",
                        standby().initialize("7999999999999999999"),
                        "identity.foreign-data"),
                row(
                        "foreign in pause",
                        standby().initialize("7999999999999999999").paused(),
                        "identity.foreign-data-in-pause"),
                row(
                        "foreign leader",
                        leader().initialize("7999999999999999999"),
                        "identity.foreign-data-gives-up-lead"),
                row(
                        "primary, no cluster",
                        leader().vacant().noLease().noCluster(),
                        "identity.introduces-cluster"),
                row(
                        "standby, no cluster",
                        race().noCluster(),
                        "identity.standby-waits-for-primary"),
                row(
                        "standby, a cluster being created",
                        race().initialize(""),
                        "identity.standby-waits-for-primary"),
                row(
                        "a primary's data while a cluster is being created",
                        race().stopped(ClusterState.SHUT_DOWN, false).initialize(""),
                        "identity.waits-for-creation"),
                row(
                        "a restored backup, no cluster",
                        leader().vacant().noLease().noCluster().restored(),
                        "identity.restored-backup-leads"),
                row(
                        "a restored backup, no cluster, and this member leads",
                        leader().noCluster().restored(),
                        "recovery.recovers-backup"),
                row(
                        "a restored backup, and another began the cluster",
                        standby().noCluster().restored(),
                        "rejoin.starts-standby"),
                row(
                        "a primary that ran before this agent, on another machine's lease",
                        leader().namesakeLeads().noLease(),
                        "fence.namesake-leads"),
                row(
                        "its leadership was taken by another agent of this name",
                        leader().namesakeLeads(),
                        "fence.namesake-leads"),
                row(
                        "another machine's lease, in maintenance mode",
                        leader().namesakeLeads().noLease().paused(),
                        "identity.waits-for-lease"),
                row(
                        "another machine's lease, and a standby",
                        standby().namesakeLeads(),
                        "identity.waits-for-lease"),
                row(
                        "another machine's lease, and a crashed primary",
                        leader().namesakeLeads()
                                .noLease()
                                .stopped(ClusterState.IN_PRODUCTION, false),
                        "recovery.starts-for-election"),
                row(
                        "another machine's lease, and no data",
                        leader().namesakeLeads().noLease().without(EMPTY),
                        "data.waits-for-leader"),
                row(
                        "two nodes of one name",
                        standby().namesake("it took the leader key"),
                        "identity.name-taken-stops"),
                row(
                        "two nodes of one name, being stopped",
                        leader().namesake("it took the leader key")
                                .doing(new Operation.FenceStop()),
                        "identity.name-taken-stops"),
                row(
                        "two nodes of one name, stopped",
                        standby()
                                .namesake("it took the leader key")
                                .stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true),
                        "identity.name-taken"),
                row(
                        "two nodes of one name, in maintenance mode",
                        leader().namesake("it took the leader key").paused(),
                        "identity.name-taken"));
    }
}
