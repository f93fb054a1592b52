package io.kumki.agent.features.health;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.citus.CitusProbes;
import io.kumki.agent.features.health.Rechecks.Plan;
import io.kumki.agent.features.pooler.PooledLogin;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Says which self-tests apply to this member, and how often they are repeated.
 *
 * @param pooledLogin logs in through the pooler, unless it did so a moment ago
 */
public record SelfTestPlans(
        NodeView view,
        Supplier<Future<Optional<PooledLogin>>> pooledLogin,
        OperatorStore store,
        InstantSource clock) {

    /** Shorter than the interval of the metrics, so that each of their verdicts has a new login. */
    private static final Duration LOGIN_LIFE = Duration.ofSeconds(20);

    private static final Duration LIFE = Duration.ofMinutes(5);

    /** Requests to an object store cost money. */
    private static final Duration REPOSITORY_LIFE = Duration.ofMinutes(15);

    private static final Duration RETRY = Duration.ofSeconds(10);
    private static final Duration SLOW_RETRY = Duration.ofMinutes(1);

    /** The pooler repeats its login before a success has this age. */
    private static final Duration POOLED_LIFE = Duration.ofSeconds(30);

    /** A pooler that holds its clients logs in nowhere. */
    private static final Duration POOLED_LIMIT = Duration.ofMinutes(1);

    private static final Duration POOLERS_ANSWER = Duration.ofMillis(2500);

    List<Plan> of(
            NodeConfig node, PostgresConfig postgres, NodeSnapshot now, DatabaseSurvey survey) {
        Optional<ClusterView> cluster = now.cluster().map(NodeSnapshot.CachedCluster::view);
        List<Plan> plans = new ArrayList<>();
        if (node.pooler().isPresent() && cluster.flatMap(ClusterView::leader).isPresent()) {
            plans.add(
                    new Plan(
                            Kind.pooled_login,
                            "",
                            List.of(cluster.get().leader()),
                            Duration.ZERO,
                            Duration.ZERO,
                            this::throughPooler));
        }
        if (!now.server().state().is(ServerState.RUNNING)) {
            return plans;
        }
        boolean leads = now.leadership().held(view.nowNanos());
        cluster.ifPresent(known -> plans.addAll(ofPeers(postgres, known, now.name(), leads)));
        cluster.ifPresent(
                known -> plans.addAll(StandbyPorts.plans(known, new MemberName(now.name()))));
        node.citus()
                .filter(citus -> citus.group() == CitusNode.COORDINATOR && leads)
                .ifPresent(citus -> plans.addAll(ofCoordinator(new CitusProbes(citus, postgres))));
        if (!node.standalone()) {
            plans.add(
                    new Plan(
                            Kind.etcd,
                            "",
                            List.of(node.etcd()),
                            LOGIN_LIFE,
                            Duration.ZERO,
                            this::readFromEtcd));
            plans.add(
                    new Plan(
                            Kind.libraries,
                            "",
                            List.of(postgres),
                            LIFE,
                            SLOW_RETRY,
                            () -> survey.run(postgres)));
        }
        Optional<BackupStatus> backups = view.backup();
        if (node.backup().isPresent()
                && backups.isPresent()
                && now.settings().standbyCluster().isEmpty()) {
            RepositoryTests tests =
                    new RepositoryTests(
                            new PgBackRest(node.backup().get(), postgres, new Cancellation()));
            ofRepository(tests, backups.get(), now, leads).ifPresent(plans::add);
            if (leads) {
                plans.add(
                        new Plan(
                                Kind.replay,
                                "",
                                List.of(postgres, now.server().parameterProblems()),
                                REPOSITORY_LIFE,
                                SLOW_RETRY,
                                tests::replay));
            }
        }
        return plans;
    }

    /** The agent uses one server at a time, and needs the others only after a failure. */
    private List<SelfTest> readFromEtcd() {
        List<SelfTest> silent =
                store.readServers().toCompletionStage().toCompletableFuture().join().stream()
                        .filter(server -> server.state() == EtcdMember.State.SILENT)
                        .map(server ->
                                SelfTest.failed(Kind.etcd, server.label(), "it doesn't answer"))
                        .toList();
        return silent.isEmpty() ? List.of(SelfTest.passed(Kind.etcd, "")) : silent;
    }

    /** A result doesn't outlast a change of any group's primary. */
    private List<Plan> ofCoordinator(CitusProbes probes) {
        List<?> primaries =
                view.citus().stream()
                        .flatMap(citus -> citus.groups().values().stream())
                        .map(group -> CitusStatus.primaryOf(group).map(Member::name))
                        .toList();
        return List.of(
                new Plan(
                        Kind.citus_groups,
                        "",
                        primaries,
                        LOGIN_LIFE,
                        Duration.ZERO,
                        () ->
                                List.of(
                                        SelfTest.ended(
                                                Kind.citus_groups,
                                                "",
                                                probes.unreachedGroups().entrySet().stream()
                                                        .map(group ->
                                                                "group "
                                                                        + group.getKey()
                                                                        + ": "
                                                                        + group.getValue())
                                                        .reduce((one, other) ->
                                                                one + "; " + other)))),
                new Plan(
                        Kind.citus_roles,
                        "",
                        primaries,
                        LIFE,
                        RETRY,
                        () -> {
                            List<SelfTest> refused =
                                    probes.refusedRoles().stream()
                                            .map(role ->
                                                    SelfTest.failed(
                                                            Kind.citus_roles,
                                                            role,
                                                            "a worker refuses it"))
                                            .toList();
                            return refused.isEmpty()
                                    ? List.of(SelfTest.passed(Kind.citus_roles, ""))
                                    : refused;
                        }));
    }

    /** After a failover, the former leader rewinds from a former standby, and so may the others. */
    private static List<Plan> ofPeers(
            PostgresConfig postgres, ClusterView cluster, String me, boolean leads) {
        List<Plan> plans = new ArrayList<>();
        for (Member other : cluster.members().values()) {
            String name = other.name().value();
            boolean isLeader = cluster.leadership().heldBy(other.name());
            if (name.equals(me)
                    || !other.status().running()
                    || !(isLeader || (leads && !other.tags().nofailover()))) {
                continue;
            }
            List<?> inputs =
                    List.of(postgres, other.addresses().withoutToken(), other.status().role());
            PeerTests.of(postgres, other)
                    .ifPresent(tests -> {
                        if (isLeader) {
                            plans.add(
                                    new Plan(
                                            Kind.network_login,
                                            name,
                                            inputs,
                                            LOGIN_LIFE,
                                            Duration.ZERO,
                                            tests::login));
                        }
                        if (postgres.rejoin().usePgRewind()) {
                            plans.add(
                                    new Plan(
                                            Kind.rewind, name, inputs, LIFE, RETRY, tests::rewind));
                        }
                    });
        }
        return plans;
    }

    private static Optional<Plan> ofRepository(
            RepositoryTests tests, BackupStatus backups, NodeSnapshot now, boolean leads) {
        if (!leads) {
            return Optional.of(
                    new Plan(
                            Kind.repository,
                            "",
                            List.of(tests.tool().settings()),
                            REPOSITORY_LIFE,
                            RETRY,
                            tests::readAndWrite));
        }
        int timeline = now.server().answer().map(NodeSnapshot.Answer::timeline).orElse(0);
        return now.server()
                .systemIdentifier()
                .filter(_ -> timeline > 0)
                .map(system ->
                        new Plan(
                                Kind.backup_files,
                                "",
                                List.of(
                                        tests.tool().settings(),
                                        backups.lastSuccess(),
                                        system,
                                        timeline),
                                REPOSITORY_LIFE,
                                SLOW_RETRY,
                                () -> tests.newestBackup(system, timeline)));
    }

    /** Blocks briefly. Empty without a pooler, or if the agent's loop doesn't answer. */
    Optional<PooledLogin> pooled() {
        return pooledLogin
                .get()
                .toCompletionStage()
                .toCompletableFuture()
                .completeOnTimeout(
                        Optional.empty(), POOLERS_ANSWER.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private List<SelfTest> throughPooler() throws InterruptedException {
        Deadline deadline = Deadline.in(POOLED_LIMIT);
        while (!deadline.passed()) {
            Optional<PooledLogin> login = pooled();
            Optional<String> failure = login.flatMap(PooledLogin::failure);
            if (failure.isPresent()) {
                return List.of(SelfTest.ended(Kind.pooled_login, "", failure));
            }
            Optional<Duration> age =
                    login.flatMap(PooledLogin::lastWorked)
                            .map(time -> Duration.between(time, clock.instant()).abs())
                            .filter(time -> time.compareTo(POOLED_LIFE) < 0);
            if (age.isPresent()) {
                return List.of(new SelfTest(Kind.pooled_login, "", age, failure, Duration.ZERO));
            }
            deadline.pause(Duration.ofSeconds(1));
        }
        return List.of(
                SelfTest.failed(Kind.pooled_login, "", "it has found no primary that serves"));
    }
}
