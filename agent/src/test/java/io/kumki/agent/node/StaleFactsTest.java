package io.kumki.agent.node;

import static io.kumki.agent.node.ActionPerformerTest.answering;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.lease.Guard;
import io.kumki.agent.lease.LeaseKeeper;
import io.kumki.agent.peers.Peers;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.Rules;
import io.kumki.ha.model.LocalServer;
import io.kumki.restapi.NodeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Facts that change while the loop waits for an answer. */
class StaleFactsTest {

    private static final MemberName ME = new MemberName("n1");

    private final Map<String, Object> server =
            new HashMap<>(
                    Map.of(
                            "membersAre",
                            true,
                            "canRewind",
                            false,
                            "slotsReady",
                            new TreeMap<>(),
                            "parameterProblems",
                            List.of(),
                            "rejectedParameters",
                            List.of(),
                            "cloneProgress",
                            Optional.empty()));

    private final Map<String, Object> store = new HashMap<>();

    private final LoopParts parts =
            new LoopParts(
                    "main",
                    answering(
                            ConfigurationSource.class,
                            Map.of(
                                    "initialSettings",
                                    ClusterSettings.DEFAULT,
                                    "self",
                                    PlainSelf.named(ME),
                                    "parameterProblems",
                                    List.of(),
                                    "rejectedParameters",
                                    List.of())),
                    answering(ClusterStore.class, store),
                    answering(PostgresServer.class, server),
                    answering(Peers.class, Map.of()),
                    Guard.NONE,
                    new ActionPerformerTest.Now(),
                    Rules::decide,
                    _ -> {});

    private final Commitments own = ActionPerformerTest.noCommitments(parts);
    private final Knowledge knowledge = new Knowledge(parts, own);
    private final StoreExchange etcd =
            new StoreExchange(ME, parts, knowledge, own, new LoopMeter(parts.clock(), ME));

    @Test
    void aVoteWaitsForAnObservationThatBeginsAfterTheQuestion() {
        HaLoop loop = new HaLoop(parts);
        Promise<LocalServer> earlier = nextObservation();
        Future<NodeSnapshot> monitoring = loop.fresh(Duration.ZERO);
        Promise<LocalServer> later = nextObservation();

        Future<NodeSnapshot> vote = loop.fresh(Duration.ZERO);

        earlier.complete(PlainSituation.NO_SERVER);
        assertThat(monitoring.succeeded()).isTrue();
        assertThat(vote.isComplete()).isFalse();
        later.complete(PlainSituation.NO_SERVER);
        assertThat(vote.succeeded()).isTrue();
    }

    @Test
    void anUnansweredReleaseIsRepeatedAlsoAfterTheLeaseAlarm() {
        store.put("releaseLeader", Future.succeededFuture(new WriteOutcome.Applied(9)));
        ClusterView leading = ClusterView.EMPTY.withLeadership(new Leadership.Held(ME, 5, 5, 1));
        knowledge.leadInDoubt("the lease is about to end");
        etcd.releaseUnanswered(leading);
        knowledge.etcdAnswered(leading);

        assertThat(etcd.finishRelease().succeeded()).isTrue();

        assertThat(knowledge.view().leadership()).isEqualTo(new Leadership.Vacant());
    }

    @Test
    void aNewAgentWithAStoppedServerLeadsOnlyAfterItHasWrittenTheLeaderKey() {
        knowledge.serverObserved(PlainSituation.NO_SERVER);
        store.put(
                "refreshLease",
                Future.succeededFuture(new LeaseRenewal(0, 0, Duration.ofSeconds(30), false)));
        store.put(
                "reattachLeader",
                Future.succeededFuture(new WriteOutcome.Rejected("it was released")));
        etcd.accept(ClusterView.EMPTY.withLeadership(new Leadership.Held(ME, 0, 0, 0)));

        assertThat(etcd.renew().result()).contains(LeaseKeeper.Renewal.LOST);
    }

    @Test
    void aNewAgentExpectsALateWriteToTheSyncKey() {
        etcd.accept(ClusterView.EMPTY);

        assertThat(knowledge.now().memory().sync().progress().unanswered()).hasValue(0);
    }

    private Promise<LocalServer> nextObservation() {
        Promise<LocalServer> observation = Promise.promise();
        server.put("observe", observation.future());
        return observation;
    }
}
