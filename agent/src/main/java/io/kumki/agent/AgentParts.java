package io.kumki.agent;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.WatchdogSettings;
import io.kumki.agent.features.backup.Backups;
import io.kumki.agent.features.backup.recover.MemberRepository;
import io.kumki.agent.features.backup.restore.Restorer;
import io.kumki.agent.features.backup.verify.Verifications;
import io.kumki.agent.features.changes.LeaderChangeRecorder;
import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.citus.commits.CommitBarrier;
import io.kumki.agent.features.citus.commits.CommitKeeper;
import io.kumki.agent.features.dump.Dumps;
import io.kumki.agent.features.health.ClusterHealth;
import io.kumki.agent.features.health.InstalledVersions;
import io.kumki.agent.features.health.LocalFacts;
import io.kumki.agent.features.health.RosterKeeper;
import io.kumki.agent.features.health.SelfTestPlans;
import io.kumki.agent.features.health.VerifiedKeeper;
import io.kumki.agent.features.image.ImageDuties;
import io.kumki.agent.features.image.ImageVolume;
import io.kumki.agent.features.kubernetes.EndpointSlices;
import io.kumki.agent.features.kubernetes.EtcdZones;
import io.kumki.agent.features.pooler.Pooler;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.roles.OpenTransactions;
import io.kumki.agent.features.roles.RoleAnnouncer;
import io.kumki.agent.features.roles.RoleListener;
import io.kumki.agent.features.upgrade.UpgradeShelf;
import io.kumki.agent.features.upgrade.VolumeShelf;
import io.kumki.agent.host.CrashFile;
import io.kumki.agent.host.DataDirectoryLock;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.lease.Guard;
import io.kumki.agent.lease.Guards;
import io.kumki.agent.lease.LeaseFile;
import io.kumki.agent.lease.LeaseGuard;
import io.kumki.agent.node.HaLoop;
import io.kumki.agent.node.LoopParts;
import io.kumki.agent.node.NameWarnings;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.peers.PeerTls;
import io.kumki.agent.postgres.LocalPostgres;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.StopPermit;
import io.kumki.agent.postgres.rejoin.rewind.RewindGrants;
import io.kumki.agent.settings.AgentConfiguration;
import io.kumki.agent.start.ClusterClaim;
import io.kumki.agent.start.JoinCheck;
import io.kumki.agent.start.StartChecks;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.agent.watchdog.Watchdog;
import io.kumki.common.background.Background;
import io.kumki.common.versions.KnownVersions;
import io.kumki.config.environment.ImageFiles;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.dcs.etcd.FileClusterStore;
import io.kumki.ha.Rules;
import io.kumki.ha.model.Action;
import io.kumki.restapi.HealthControl;
import io.kumki.restapi.NodeView;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The composition root: builds the parts of one agent, and connects them. */
final class AgentParts {

    private static final Logger LOG = LoggerFactory.getLogger(AgentParts.class);

    final LoopClock clock;
    final AgentConfiguration configuration;
    final OperatorStore store;
    final LocalPostgres server;
    final HttpPeers peers;
    final Optional<CitusNode> citus;
    final Backups backups;
    final Verifications verifications;
    final Dumps dumps;
    final AgentProcedures procedures;
    final ClientHold clients;
    final Pooler pooler;
    final OpenTransactions transactions;
    final Optional<EndpointSlices> slices;
    final HaLoop loop;
    final LoopParts ofLoop;
    final Optional<DataDirectoryLock> lock;
    final Optional<VolumeLock> volume;
    final Watchdog watchdog;
    private final InstalledVersions versions;
    private volatile NodeConfig node;
    private ClientSSLOptions peerTls;

    private final Vertx vertx;

    /**
     * @throws RefusedConfigException if the configuration or the machine can't be used
     */
    AgentParts(Vertx vertx, NodeConfig node, Consumer<Action.Exit> onExit)
            throws RefusedConfigException {
        this.vertx = vertx;
        this.node = node;
        Context context = vertx.getOrCreateContext();
        this.clock = new VertxClock(vertx, context);
        this.configuration = new AgentConfiguration(node, node.rest().advertisedUrl());
        this.versions = new InstalledVersions(this::node, configuration::postgres);
        this.lock = StartChecks.lock(configuration.postgres().files().dataDir());
        StartChecks.refuseUnfit(configuration);
        if (node.citus().isPresent()) {
            StartChecks.requireCitus(configuration.postgres());
        }
        this.volume = StartChecks.lockVolume(configuration.postgres().files().dataDir());
        if (!node.standalone() && new ClusterClaim(configuration.postgres()).check()) {
            configuration.dataIsNewToClusters();
        }
        Optional<ImageDuties> image = prepareImage();
        this.store = node.standalone() ? openFile() : openEtcd();
        this.peerTls = peerTls(node);
        this.peers =
                new HttpPeers(
                        vertx, clock, () -> this.node.ctl().authorization(), () -> this.peerTls);
        this.citus = node.citus().map(this::citusNode);
        this.pooler =
                new Pooler(
                        new Pooler.Parts(
                                this::node,
                                configuration::postgres,
                                peers,
                                clock,
                                StartChecks.runtimeBase(),
                                guardProgram()));
        this.clients = pooler;
        this.slices = endpointSlices();
        RoleAnnouncer roles =
                new RoleAnnouncer(
                        Stream.of(citus, Optional.of(pooler), slices)
                                .<RoleListener>flatMap(Optional::stream)
                                .toList(),
                        clock);
        this.transactions = new OpenTransactions(configuration::postgres, clock::nanos);
        this.server =
                new LocalPostgres(
                        configuration.postgres(),
                        hooks(roles),
                        Optional.of(
                                new MemberRepository(
                                        this::node,
                                        configuration::postgres,
                                        configuration::recover,
                                        store,
                                        clock)));
        configuration.onPostgresChange(this::applyPostgres);
        this.watchdog = watchdog(node.watchdog());
        this.verifications =
                new Verifications(this::backupSettings, configuration::postgres, clock);
        this.backups =
                new Backups(this::backupSettings, configuration::postgres, clock, verifications);

        this.ofLoop =
                new LoopParts(
                        node.scope(),
                        configuration,
                        store,
                        server,
                        peers,
                        new Guards(guard(), watchdog),
                        clock,
                        new LeaderChangeRecorder(store).watching(Rules::decide),
                        onExit);
        this.loop = new HaLoop(ofLoop);
        keepCrashes();
        keepLeases();
        loop.accompany(pooler);
        loop.tellAtOnce(pooler);
        node.citus()
                .map(settings -> new CommitKeeper(settings, configuration::postgres))
                .ifPresent(keeper -> loop.accompany(keeper::afterTurn));
        slices.ifPresent(loop::accompany);
        slices.ifPresent(loop::tellAtOnce);
        node.slices()
                .filter(settings -> settings.etcdSelector().isPresent())
                .map(settings -> new EtcdZones(vertx, settings, clock, store::putConfig))
                .ifPresent(loop::accompany);
        citus.ifPresent(loop::accompany);
        loop.accompany(roles);
        loop.accompany(new NameWarnings());
        if (!node.standalone()) {
            loop.accompany(new RosterKeeper(store)::afterTurn);
            loop.accompany(new VerifiedKeeper(store, verifications::status)::afterTurn);
        }
        loop.accompany(new RewindGrants(configuration::postgres)::afterTurn);
        this.procedures = new AgentProcedures(vertx, this, clients);
        loop.accompany(verifications::afterTurn);
        loop.accompany(backups::afterTurn);
        this.dumps = new Dumps(this::node, configuration::postgres, peers::takesDumps, clock);
        loop.accompany(dumps::afterTurn);
        image.ifPresent(duties -> loop.accompany(duties::afterTurn));
    }

    HealthControl health(NodeView view) {
        return new ClusterHealth(
                store,
                peers,
                clock,
                new LocalFacts(
                        this::node,
                        configuration::postgres,
                        new SelfTestPlans(view, pooler::checkLogin, clock::wall),
                        versions));
    }

    /** Logs the programs that are newer than the tested ones. Doesn't block. */
    void checkVersions() {
        Background.virtual("check-versions")
                .run(versions::ofPrograms)
                .onFailure(failure ->
                        LOG.atWarn().setCause(failure).log("can't check the programs' versions"));
        store.readVersion()
                .onSuccess(etcd ->
                        etcd.ifPresent(version -> versions.check(KnownVersions.ETCD, version)));
    }

    NodeConfig node() {
        return node;
    }

    JoinCheck.Parts ofJoinCheck() {
        return new JoinCheck.Parts(this::node, () -> peerTls, configuration, store, server, clock);
    }

    /**
     * Reads the files for calls to other members again. A missing file never ends the verification.
     */
    Future<Void> renewPeerTls() {
        NodeConfig asked = node;
        return vertx.executeBlocking(() -> PeerTls.options(asked.ctl()))
                .onSuccess(fresh -> {
                    if (asked.equals(node) && (peerTls.isTrustAll() || !fresh.isTrustAll())) {
                        peerTls = fresh;
                    }
                })
                .mapEmpty();
    }

    /** Applies a local configuration that was read again. */
    void reconfigure(NodeConfig fresh, ClientSSLOptions freshTls) {
        node = fresh;
        peerTls = freshTls;
        configuration.reload(fresh);
        watchdog.configure(fresh.watchdog());
    }

    /**
     * Empty while a restore reads the repository, because a new backup could expire what it needs.
     */
    private Optional<BackupSettings> backupSettings() {
        boolean restoring =
                loop.lastGoodView().flatMap(view -> view.restore().started()).isPresent();
        return restoring ? Optional.empty() : node.backup();
    }

    private ServerHooks hooks(RoleAnnouncer roles) {
        return new ServerHooks() {
            @Override
            public void created() throws SQLException {
                if (citus.isPresent()) {
                    citus.get().created();
                }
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
                Optional<CitusSettings> settings = node.citus();
                return settings.isEmpty()
                        ? StopPermit.free()
                        : CommitBarrier.permit(
                                configuration.postgres(), settings.get().database(), limit);
            }
        };
    }

    private Optional<EndpointSlices> endpointSlices() throws RefusedConfigException {
        String address = configuration.postgres().listen().connectHost();
        return node.slices().isEmpty()
                ? Optional.empty()
                : Optional.of(new EndpointSlices(vertx, node.slices().get(), address, clock));
    }

    private CitusNode citusNode(CitusSettings settings) {
        return CitusNode.of(settings, configuration::postgres, store, peers::notifyCoordinator);
    }

    private Optional<ImageDuties> prepareImage() throws RefusedConfigException {
        if (node.image().isEmpty()) {
            return Optional.empty();
        }
        try {
            ImageVolume.prepare(node, configuration.postgres());
            return Optional.of(
                    new ImageDuties(
                            node.image().get(),
                            configuration::postgres,
                            RuntimeDirectory.of(
                                    StartChecks.runtimeBase(),
                                    configuration.postgres().files().dataDir())));
        } catch (IOException e) {
            throw new RefusedConfigException("can't prepare the container's volume: " + e);
        }
    }

    private OperatorStore openEtcd() {
        EtcdClusterStore etcd = Stores.etcd(vertx, node, clock::nanos);
        etcd.limitMembers(new MemberName(node.name()));
        etcd.refuseTooLargeConfig(configuration.previousDynamicConfig());
        return etcd;
    }

    private OperatorStore openFile() throws RefusedConfigException {
        FileClusterStore file =
                FileClusterStore.open(
                        vertx, Path.of(ImageFiles.STORE), Stores.path(node), clock::nanos);
        try {
            Path data = configuration.postgres().files().dataDir();
            Optional<String> identifier = UpgradeShelf.of(data).beingInstalled();
            if (identifier.isEmpty()) {
                identifier = Restorer.systemIdentifier(data);
            }
            Optional<MajorUpgrade> upgrade = VolumeShelf.of(data).unconfirmed();
            if (upgrade.isPresent()
                    && upgrade.map(MajorUpgrade::newIdentifier).equals(identifier)) {
                file.recordUpgrade(upgrade.get());
            }
            file.restart(identifier, configuration.ownDynamicConfig());
            return file;
        } catch (IOException e) {
            throw new RefusedConfigException("can't open the server's state: " + e);
        }
    }

    private void keepCrashes() {
        try {
            loop.keepCrashes(
                    new CrashFile(
                            RuntimeDirectory.of(
                                    StartChecks.runtimeBase(),
                                    configuration.postgres().files().dataDir())));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't save the crash count, so it starts from zero when this agent restarts");
        }
    }

    private void keepLeases() {
        try {
            loop.keepLeases(
                    new LeaseFile(
                            RuntimeDirectory.of(
                                    StartChecks.runtimeBase(),
                                    configuration.postgres().files().dataDir())));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't save the lease: if this agent is killed, the next one takes its"
                                    + " leadership over only when the lease has ended");
        }
    }

    private static Optional<Path> guardProgram() {
        return Optional.ofNullable(System.getProperty("kumki.lease-guard"))
                .filter(path -> !path.isEmpty())
                .map(Path::of);
    }

    private Guard guard() throws RefusedConfigException {
        try {
            return LeaseGuard.of(
                    node.leaseGuard(),
                    guardProgram(),
                    StartChecks.runtimeBase(),
                    configuration.postgres().files().dataDir(),
                    clock);
        } catch (IOException e) {
            throw new RefusedConfigException(String.valueOf(e.getMessage()));
        }
    }

    private void applyPostgres(io.kumki.agent.config.PostgresConfig postgres) {
        server.applyConfiguration(postgres)
                .onSuccess(_ -> loop.wake())
                .onFailure(failure ->
                        LOG.atError()
                                .addKeyValue("error", failure.getMessage())
                                .log("the new configuration could not be applied"));
    }

    private static ClientSSLOptions peerTls(NodeConfig node) throws RefusedConfigException {
        try {
            return PeerTls.options(node.ctl());
        } catch (IllegalArgumentException e) {
            throw new RefusedConfigException(String.valueOf(e.getMessage()));
        }
    }

    private Watchdog watchdog(WatchdogSettings settings) throws RefusedConfigException {
        if (settings.mode() == WatchdogSettings.Mode.REQUIRED
                && Watchdog.device(settings).isEmpty()) {
            throw new RefusedConfigException(
                    "watchdog.driver = "
                            + settings.driver()
                            + ": there is no such driver, and watchdog.mode is required; leave"
                            + " watchdog.driver out, or set watchdog.mode: automatic");
        }
        return new Watchdog(settings, Watchdog::device, clock::nanos, clock::schedule);
    }
}
