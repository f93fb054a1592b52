package io.kumki.agent;

import io.kumki.agent.api.AgentControl;
import io.kumki.agent.api.AgentView;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.features.backup.ArchiveCompletion;
import io.kumki.agent.features.backup.Backups;
import io.kumki.agent.features.backup.RepositoryMemory;
import io.kumki.agent.features.backup.recover.MemberRepository;
import io.kumki.agent.features.backup.verify.Verifications;
import io.kumki.agent.features.certificates.CertificateWatch;
import io.kumki.agent.features.changes.LeaderChangeRecorder;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.citus.commits.CommitBarrier;
import io.kumki.agent.features.citus.commits.CommitKeeper;
import io.kumki.agent.features.dump.Dumps;
import io.kumki.agent.features.health.ClusterHealth;
import io.kumki.agent.features.health.DamageWatch;
import io.kumki.agent.features.health.Fitness;
import io.kumki.agent.features.health.InstalledVersions;
import io.kumki.agent.features.health.LocalFacts;
import io.kumki.agent.features.health.PendingSteps;
import io.kumki.agent.features.health.RosterKeeper;
import io.kumki.agent.features.health.SelfTestPlans;
import io.kumki.agent.features.health.VerifiedKeeper;
import io.kumki.agent.features.health.VolumeMemory;
import io.kumki.agent.features.image.ImageDuties;
import io.kumki.agent.features.kubernetes.EndpointSlices;
import io.kumki.agent.features.kubernetes.EtcdZones;
import io.kumki.agent.features.passwords.PasswordRotator;
import io.kumki.agent.features.passwords.PasswordWatch;
import io.kumki.agent.features.pooler.PoolMode;
import io.kumki.agent.features.pooler.Pooler;
import io.kumki.agent.features.roles.BalancerDrain;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.roles.OpenTransactions;
import io.kumki.agent.features.roles.RoleAnnouncer;
import io.kumki.agent.features.roles.RoleListener;
import io.kumki.agent.features.roles.RunningRequests;
import io.kumki.agent.features.subscriptions.PromotionHold;
import io.kumki.agent.features.subscriptions.Subscriptions;
import io.kumki.agent.features.warm.AutovacuumCatchUp;
import io.kumki.agent.features.warm.Prewarm;
import io.kumki.agent.host.HeapTrimmer;
import io.kumki.agent.host.ServiceManager;
import io.kumki.agent.names.MemberHosts;
import io.kumki.agent.node.Companion;
import io.kumki.agent.node.NameWarnings;
import io.kumki.agent.postgres.process.PromotionGuard;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.StopPermit;
import io.kumki.agent.postgres.rejoin.diverged.WalExpiry;
import io.kumki.agent.postgres.rejoin.rewind.RewindGrants;
import io.kumki.agent.postgres.slots.SlotMarker;
import io.kumki.agent.start.StartChecks;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.common.versions.KnownVersions;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.HealthControl;
import io.kumki.restapi.NodeView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the features, and connects them to the server, the loop and the REST API. {@link #inOrder}
 * lists them.
 */
final class AgentFeatures {

    private static final Logger LOG = LoggerFactory.getLogger(AgentFeatures.class);

    private final Vertx vertx;
    private final AgentParts core;
    private final LoopClock clock;
    private final Supplier<PostgresConfig> postgres;
    private final Optional<ImageDuties> image;
    private final InstalledVersions versions;
    private final Optional<CitusNode> citus;
    private final Pooler pooler;
    private final Optional<EndpointSlices> slices;
    private final BalancerDrain balancers;
    private final RoleAnnouncer roles;
    private final OpenTransactions transactions;
    private final Verifications verifications;
    private final ArchiveCompletion completion;
    private final Backups backups;
    private final Dumps dumps;
    private final Fitness fitness;
    private final DamageWatch damage;
    private final VolumeMemory volume;
    private final AgentProcedures procedures;
    private final CertificateWatch certificates;
    private final LeaderChangeRecorder changes;

    /**
     * @param core has no server and no loop yet, because they need {@link #hooks} and {@link
     *     #watching}
     */
    AgentFeatures(
            Vertx vertx, AgentParts core, Optional<ImageDuties> image, Runnable renewCertificates)
            throws RefusedConfigException {
        this.vertx = vertx;
        this.core = core;
        this.image = image;
        clock = core.clock;
        postgres = core.configuration::postgres;
        versions = new InstalledVersions(core::node, postgres);
        citus = core.node().citus().map(this::citusNode);
        pooler =
                new Pooler(
                        new Pooler.Parts(
                                core::node,
                                core.configuration::runningPostgres,
                                new PoolMode(
                                        core.configuration::ownDynamicConfig,
                                        core.store::putConfig),
                                core.peers,
                                clock,
                                StartChecks.runtimeBase(),
                                AgentParts.guardProgram()));
        slices = endpointSlices();
        balancers = new BalancerDrain(clock, new RunningRequests(postgres));
        roles =
                new RoleAnnouncer(
                        Stream.of(citus, Optional.of(pooler), slices)
                                .<RoleListener>flatMap(Optional::stream)
                                .toList(),
                        balancers,
                        clock);
        transactions = new OpenTransactions(postgres, clock::nanos);
        verifications = new Verifications(this::backupSettings, postgres, clock);
        completion = new ArchiveCompletion(postgres, () -> clock.execute(core::wake));
        backups =
                new Backups(
                        this::backupSettings,
                        postgres,
                        clock,
                        verifications,
                        completion,
                        new RepositoryMemory(core.store));
        changes = new LeaderChangeRecorder(core.store);
        fitness = new Fitness(core::wake);
        damage = new DamageWatch(postgres, query -> core.server.mayFindRows(query), core::wake);
        volume = new VolumeMemory(core.store, postgres);
        dumps = new Dumps(core::node, postgres, core.peers::takesDumps, clock);
        procedures = new AgentProcedures(vertx, core, citus);
        certificates =
                new CertificateWatch(
                        core::node,
                        core.configuration::runningPostgres,
                        () -> clock.execute(renewCertificates),
                        () -> core.server.renewCertificates());
    }

    /**
     * All work that follows a turn, in the order in which it runs. Whatever leads clients to the
     * primary comes first. An entry is empty if the configuration has no use for it.
     */
    private List<Optional<? extends Companion>> inOrder() {
        HeapTrimmer heap = new HeapTrimmer(clock.nanos());
        return List.of(
                always(balancers),
                always(pooler),
                core.node()
                        .citus()
                        .<Companion>map(
                                settings -> new CommitKeeper(settings, postgres)::afterTurn),
                slices,
                etcdZones(),
                citus,
                always(roles),
                always(new NameWarnings()),
                withEtcd(new MemberHosts()::afterTurn),
                withEtcd(new RosterKeeper(core.store)::afterTurn),
                withEtcd(new VerifiedKeeper(core.store, verifications::status)::afterTurn),
                withEtcd(volume::afterTurn),
                withEtcd(fitness::afterTurn),
                always(damage::afterTurn),
                always(new SlotMarker(postgres)::afterTurn),
                always(
                        new Subscriptions(postgres, core.server::mayFindRows, clock::nanos)
                                ::afterTurn),
                always(new RewindGrants(postgres)::afterTurn),
                always(new WalExpiry(postgres)::afterTurn),
                always(procedures.rollingRestarter()),
                always(new PasswordWatch(postgres, core.configuration::usePasswords, clock)),
                always(new PasswordRotator(core::node, postgres, core.store, clock, core::wake)),
                always(procedures.upgrader(ClientHold.both(balancers, pooler))),
                always(procedures.restores().restorer()),
                procedures.restores().pointSchedule(),
                always(verifications::afterTurn),
                always(completion::afterTurn),
                always(backups::afterTurn),
                always(dumps::afterTurn),
                withEtcd(new Prewarm(postgres, clock::nanos)),
                always(new AutovacuumCatchUp(postgres)),
                image.<Companion>map(duties -> duties::afterTurn),
                always(certificates),
                always(_ -> heap.trimIfGrown(clock.nanos())));
    }

    private static Optional<Companion> always(Companion feature) {
        return Optional.of(feature);
    }

    private Optional<Companion> withEtcd(Companion feature) {
        return always(feature).filter(_ -> !core.node().standalone());
    }

    void joinLoop() {
        inOrder().forEach(feature -> feature.ifPresent(core.loop::accompany));
        core.loop.tellAtOnce(balancers);
        core.loop.tellAtOnce(pooler);
        slices.ifPresent(core.loop::tellAtOnce);
    }

    /** The same rules, with a record in etcd of why the leader changed. */
    Function<Situation, Decision> watching(Function<Situation, Decision> rules) {
        return changes.watching(rules);
    }

    /** See {@link BalancerDrain#next}. */
    Optional<Future<Void>> nextDrain() {
        return balancers.next();
    }

    MemberRepository repository() {
        return new MemberRepository(
                core::node, postgres, core.configuration::recover, core.store, clock);
    }

    AgentView view(Optional<Path> configFile) {
        return new AgentView(
                        core.loop.publisher(),
                        clock,
                        core.server::walPosition,
                        citus,
                        backups::status,
                        slices,
                        Optional.of(pooler))
                .with(balancers)
                .with(dumps)
                .with(certificates)
                .withHealth(view -> health(view, new PendingSteps(configFile, volume::missing)));
    }

    AgentControl control(Runnable reload) {
        return new AgentControl(core.loop, core.ofLoop, reload, citus, Optional.of(backups))
                .with(procedures)
                .with(transactions);
    }

    /**
     * @param afterPooler closes the store and the connections to other members, which the pooler
     *     needs until it has ended
     */
    Future<?> close(ServiceManager manager, Supplier<Future<?>> afterPooler) {
        citus.ifPresent(CitusNode::close);
        return Future.join(
                pooler.close(core.store, () -> manager.machineStops(clock::execute))
                        .compose(_ -> afterPooler.get()),
                slices.map(EndpointSlices::close).orElse(Future.succeededFuture()),
                verifications.close());
    }

    private HealthControl health(NodeView view, PendingSteps pending) {
        ClusterHealth health =
                new ClusterHealth(
                        core.store,
                        core.peers,
                        clock,
                        core.loop::lastGoodView,
                        new LocalFacts(
                                core::node,
                                postgres,
                                new SelfTestPlans(
                                        view, pooler::checkLogin, core.store, clock::wall),
                                versions,
                                pending,
                                damage),
                        fitness);
        fitness.asks(health);
        return health;
    }

    /** Logs the programs that are newer than the tested ones. Doesn't block. */
    void checkVersions() {
        Background.virtual("check-versions")
                .run(versions::ofPrograms)
                .onFailure(failure ->
                        LOG.atWarn().setCause(failure).log("can't check the programs' versions"));
        core.store
                .readVersion()
                .onSuccess(etcd ->
                        etcd.ifPresent(version -> versions.check(KnownVersions.ETCD, version)));
    }

    /**
     * Empty while a restore reads the repository, because a new backup could expire what it needs.
     */
    private Optional<BackupSettings> backupSettings() {
        boolean restoring =
                core.loop.lastGoodView().flatMap(view -> view.restore().started()).isPresent();
        return restoring ? Optional.empty() : core.node().backup();
    }

    /** What the features do when the server is created, and before its planned stops. */
    ServerHooks hooks() {
        return new ServerHooks() {
            @Override
            public void created() throws SQLException {
                if (citus.isPresent()) {
                    citus.get().created();
                }
            }

            @Override
            public Optional<String> refusesFirstCopy() throws IOException {
                return volume.refusesCopy();
            }

            @Override
            public PromotionGuard guardSubscriptions() throws InterruptedException {
                return PromotionHold.begin(postgres.get(), changes.succession());
            }

            @Override
            public Optional<String> unfit() {
                return damage.unfit().or(fitness::unfit);
            }

            @Override
            public boolean damaged() {
                return damage.found();
            }

            @Override
            public List<String> logWrapper() {
                return pooler.logWrapper();
            }

            @Override
            public void beforePlannedStop(Duration limit) throws InterruptedException {
                transactions.recordAfter(() -> roles.beforePlannedStop(limit), limit);
            }

            @Override
            public void beforePlannedRestart(Duration limit) throws InterruptedException {
                transactions.recordAfter(() -> roles.beforePlannedRestart(limit), limit);
            }

            @Override
            public StopPermit permitCleanStop(Duration limit) throws InterruptedException {
                Optional<CitusSettings> settings = core.node().citus();
                return settings.isEmpty()
                        ? StopPermit.free()
                        : CommitBarrier.permit(postgres.get(), settings.get().database(), limit);
            }
        };
    }

    private Optional<EndpointSlices> endpointSlices() throws RefusedConfigException {
        String address = postgres.get().listen().connectHost();
        return core.node().slices().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new EndpointSlices(vertx, core.node().slices().get(), address, clock));
    }

    private CitusNode citusNode(CitusSettings settings) {
        return CitusNode.of(settings, postgres, core.store, core.peers::notifyCoordinator);
    }

    private Optional<EtcdZones> etcdZones() {
        return core.node()
                .slices()
                .filter(settings -> settings.etcdSelector().isPresent())
                .map(settings -> new EtcdZones(vertx, settings, clock, core.store::putConfig));
    }
}
