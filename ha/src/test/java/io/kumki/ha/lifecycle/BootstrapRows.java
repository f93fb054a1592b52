package io.kumki.ha.lifecycle;

import static io.kumki.ha.RulesTest.EMPTY;
import static io.kumki.ha.RulesTest.END;
import static io.kumki.ha.RulesTest.race;
import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.RulesTest.stoppedLeader;
import static io.kumki.ha.RulesTest.synchronous;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;

import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LifecycleMemory.BootstrapStage;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A new cluster, and members without usable data. */
public final class BootstrapRows {

    private BootstrapRows() {}

    public static Stream<Arguments> all() {
        return Stream.of(bootstrap(), data()).flatMap(rows -> rows);
    }

    private static Stream<Arguments> bootstrap() {
        Situations ready = leader().vacant().noLease().noCluster();
        return Stream.of(
                row(
                        "won",
                        standby().vacant().without(EMPTY).stage(new BootstrapStage.Won()),
                        "bootstrap.creates-cluster"),
                row(
                        "won, unfit",
                        standby()
                                .vacant()
                                .without(EMPTY)
                                .unfit("a required lease guard is missing")
                                .stage(new BootstrapStage.Won()),
                        "bootstrap.unfit-waits"),
                row(
                        "won, under way",
                        standby()
                                .vacant()
                                .without(EMPTY)
                                .stage(new BootstrapStage.Won())
                                .doing(new Operation.Bootstrap()),
                        "bootstrap.under-way"),
                row(
                        "created",
                        leader().vacant()
                                .noLease()
                                .initialize("")
                                .stage(new BootstrapStage.Created()),
                        "bootstrap.finishes"),
                row(
                        "created, under way",
                        leader().vacant()
                                .noLease()
                                .initialize("")
                                .stage(new BootstrapStage.Created())
                                .doing(new Operation.FinishBootstrap()),
                        "bootstrap.finishing"),
                row(
                        "asked to end beside it",
                        leader().vacant()
                                .noLease()
                                .initialize("")
                                .stage(new BootstrapStage.Created())
                                .doing(new Operation.FinishBootstrap())
                                .command(END),
                        "bootstrap.is-broken-off"),
                row(
                        "asked to end between",
                        leader().vacant()
                                .noLease()
                                .initialize("")
                                .stage(new BootstrapStage.Created())
                                .command(END),
                        "bootstrap.is-not-gone-on-with"),
                row(
                        "ready",
                        ready.initialize("").stage(new BootstrapStage.Ready()),
                        "bootstrap.takes-lead"),
                row(
                        "ready, silent",
                        leader().vacant()
                                .noLease()
                                .mute(Postmaster.RUNNING)
                                .stage(new BootstrapStage.Ready()),
                        "bootstrap.waits-for-server"),
                row(
                        "ready, server gone",
                        stoppedLeader().vacant().noLease().stage(new BootstrapStage.Ready()),
                        "bootstrap.lost-its-server"),
                row(
                        "failed",
                        standby()
                                .vacant()
                                .without(EMPTY)
                                .stage(
                                        new BootstrapStage.Failed(
                                                "initdb failed: No space left on device")),
                        "bootstrap.discards"),
                row(
                        "failed, under way",
                        standby()
                                .vacant()
                                .without(EMPTY)
                                .stage(
                                        new BootstrapStage.Failed(
                                                "initdb failed: No space left on device"))
                                .doing(new Operation.DiscardBootstrap()),
                        "bootstrap.discarding"),
                row(
                        "discarded",
                        standby()
                                .vacant()
                                .without(EMPTY)
                                .stage(
                                        new BootstrapStage.Discarded(
                                                "initdb failed: No space left on device")),
                        "bootstrap.gives-up"));
    }

    private static Stream<Arguments> data() {
        DataDirectory unreadable = new DataDirectory.Unreadable("permission denied");
        DataDirectory halfRewound = new DataDirectory.Unfinished(LocalServer.UnfinishedWork.REWIND);
        DataDirectory halfCreated =
                new DataDirectory.Unfinished(LocalServer.UnfinishedWork.BOOTSTRAP);
        DataDirectory halfCloned = new DataDirectory.Unfinished(LocalServer.UnfinishedWork.CLONE);
        return Stream.of(
                row(
                        "no cluster",
                        race().without(EMPTY).without("n3").noCluster(),
                        "bootstrap.races"),
                row(
                        "no cluster, nofailover",
                        race().without(EMPTY)
                                .without("n3")
                                .noCluster()
                                .tagged(Map.of("nofailover", true)),
                        "data.waits-for-bootstrap"),
                row(
                        "no cluster, no bootstrap section",
                        race().without(EMPTY).without("n3").noCluster().mayNotBootstrap(),
                        "data.waits-for-bootstrap"),
                row(
                        "half a clone is not bootstrapped over",
                        race().without(halfCloned).noCluster(),
                        "data.waits-for-leader"),
                row("leader leads", standby().without(EMPTY), "data.clones"),
                row("a slow first look", unobserved(standby(), 3), "data.not-observed"),
                row("a leader's slow first look", unobserved(leader(), 3), "leader.server-silent"),
                row(
                        "never observed, and the lease ran out",
                        unobserved(leader(), 3).leaseLeft(Duration.ZERO),
                        "fence.lease-ran-out"),
                row(
                        "never observed, so it may be a second primary",
                        unobserved(standby(), 600),
                        "fence.another-leads"),
                row("half a clone", standby().without(halfCloned), "data.clones"),
                row(
                        "the key would let the copy take over",
                        synchronous("n1", "n2").without(EMPTY),
                        "data.waits-to-leave-duty"),
                row(
                        "another is synchronous",
                        synchronous("n1", "n3").without(EMPTY),
                        "data.clones"),
                row(
                        "leader without address",
                        standby().without(EMPTY).without("n1"),
                        "data.waits-for-leader-address"),
                row(
                        "leader not yet a primary",
                        standby().without(EMPTY).member("n1", "replica", Tags.NONE),
                        "data.waits-for-primary"),
                row(
                        "clone failed",
                        standby()
                                .without(EMPTY)
                                .rejoining(
                                        r -> r.withClone(1, OptionalLong.of(Situations.NOW + 1))),
                        "data.waits-to-clone-again"),
                row("no leader", race().without(EMPTY), "data.waits-for-leader"),
                row(
                        "no leader, a method needs none",
                        race().without(EMPTY).clonesWithoutSource(),
                        "data.clones-without-leader"),
                row(
                        "no leader, a method needs none, but it would restore less than was acknowledged",
                        race().without(EMPTY)
                                .clonesWithoutSource()
                                .set("synchronous_mode", true)
                                .sync(0, "n2", "n3"),
                        "data.waits-for-synchronous"),
                row(
                        "no leader, a method needs none, another is synchronous",
                        race().without(EMPTY)
                                .clonesWithoutSource()
                                .set("synchronous_mode", true)
                                .sync(0, "n1", "n3"),
                        "data.clones-without-leader"),
                row(
                        "no cluster, a method needs none: creating it comes first",
                        race().without(EMPTY).without("n3").noCluster().clonesWithoutSource(),
                        "bootstrap.races"),
                row(
                        "no cluster, no bootstrap section, a method needs none",
                        race().without(EMPTY)
                                .without("n3")
                                .noCluster()
                                .mayNotBootstrap()
                                .clonesWithoutSource(),
                        "data.clones-without-leader"),
                row(
                        "the cluster is being created, a method needs none",
                        race().without(EMPTY).initialize("").clonesWithoutSource(),
                        "data.waits-for-leader"),
                row(
                        "a leader leads, a method needs none",
                        standby().without(EMPTY).clonesWithoutSource(),
                        "data.clones"),
                row("pause", standby().without(EMPTY).paused(), "data.empty-in-pause"),
                row(
                        "holder without data",
                        leader().without(EMPTY),
                        "data.nothing-to-lead-with-gives-up-lead"),
                row("unreadable", standby().without(unreadable), "data.unreadable"),
                row(
                        "half created",
                        race().without(halfCreated).noCluster(),
                        "data.sets-half-created-aside"),
                row(
                        "half created, and it can't be set aside",
                        standby()
                                .without(halfCreated)
                                .rejoining(r ->
                                        r.withRetryAtNanos(OptionalLong.of(Situations.NOW + 1))),
                        "data.waits-to-set-aside-again"),
                row(
                        "half created, another leads by now",
                        standby().without(halfCreated),
                        "data.sets-half-created-aside"),
                row(
                        "half created, pause",
                        standby().without(halfCreated).paused(),
                        "data.half-created"),
                row(
                        "half created, its server runs",
                        race().data(halfCreated),
                        "data.stops-server-without-directory"),
                row(
                        "half created, and it leads",
                        leader().without(halfCreated),
                        "data.half-created-gives-up-lead"),
                row("half rewound", standby().without(halfRewound), "data.half-rewound"),
                row(
                        "half rewound, may clone",
                        standby().without(halfRewound).rejoin(true, true, false),
                        "data.clones"),
                row(
                        "a serving primary isn't given up for one bad look",
                        leader().data(unreadable),
                        "leader.holds-lock"),
                row(
                        "a mute server is stopped before leadership goes",
                        leader().data(EMPTY).mute(Postmaster.RUNNING),
                        "data.stops-server-without-directory"));
    }

    private static Situations unobserved(Situations given, int seconds) {
        OptionalLong begun =
                OptionalLong.of(Situations.NOW - Duration.ofSeconds(seconds).toNanos());
        return given.mute(LocalServer.Postmaster.RUNNING)
                .data(new DataDirectory.NotObserved())
                .memory(m -> m.inLifecycle(it -> it.withWasPrimary(false).withBegunNanos(begun)));
    }
}
