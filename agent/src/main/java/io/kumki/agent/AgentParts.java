package io.kumki.agent;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.WatchdogSettings;
import io.kumki.agent.features.backup.restore.Restorer;
import io.kumki.agent.features.image.ImageDuties;
import io.kumki.agent.features.image.ImageVolume;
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
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.peers.PeerTls;
import io.kumki.agent.postgres.LocalPostgres;
import io.kumki.agent.postgres.files.PinnedServers;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.settings.AgentConfiguration;
import io.kumki.agent.start.ClusterClaim;
import io.kumki.agent.start.JoinCheck;
import io.kumki.agent.start.OwnAddresses;
import io.kumki.agent.start.StartChecks;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.agent.watchdog.Watchdog;
import io.kumki.common.tls.ServerPins;
import io.kumki.config.environment.ImageFiles;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.dcs.etcd.EtcdConfig;
import io.kumki.dcs.etcd.FileClusterStore;
import io.kumki.ha.Rules;
import io.kumki.ha.model.Action;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The composition root: builds the core of one agent, and connects it to the {@link AgentFeatures}.
 */
final class AgentParts {

    private static final Logger LOG = LoggerFactory.getLogger(AgentParts.class);

    final LoopClock clock;
    final AgentConfiguration configuration;
    final OperatorStore store;
    final LocalPostgres server;
    final HttpPeers peers;
    final OwnAddresses addresses;

    final AgentFeatures features;

    final HaLoop loop;
    final LoopParts ofLoop;
    final Optional<DataDirectoryLock> lock;
    final Optional<VolumeLock> volume;
    final Watchdog watchdog;

    private volatile NodeConfig node;
    private ClientSSLOptions peerTls;

    private final Vertx vertx;
    private ClusterClaim.Owner owner;

    /**
     * @throws RefusedConfigException if the configuration or the machine can't be used
     */
    AgentParts(
            Vertx vertx, NodeConfig node, Consumer<Action.Exit> onExit, Runnable renewCertificates)
            throws RefusedConfigException {
        this.vertx = vertx;
        this.node = node;
        Context context = vertx.getOrCreateContext();
        this.clock = new VertxClock(vertx, context);
        this.configuration = new AgentConfiguration(node, node.rest().advertisedUrl());

        this.lock = StartChecks.lock(configuration.postgres().files().dataDir());
        StartChecks.refuseUnfit(configuration);
        if (node.citus().isPresent()) {
            StartChecks.requireCitus(configuration.postgres());
        }
        this.volume = StartChecks.lockVolume(configuration.postgres().files().dataDir());
        this.owner =
                node.standalone()
                        ? new ClusterClaim.Owner.ThisCluster()
                        : new ClusterClaim(configuration.postgres(), node.copyOf()).check();
        if (owner instanceof ClusterClaim.Owner.NoCluster) {
            configuration.dataIsNewToClusters();
        }
        Optional<ImageDuties> image = prepareImage();
        this.store = node.standalone() ? openFile() : openEtcd();
        this.peerTls = firstPeerTls();
        this.peers =
                new HttpPeers(
                        vertx,
                        clock,
                        () -> this.node.ctl().authorization(),
                        () -> this.peerTls,
                        Optional.of(new HttpPeers.Caller(node.scope(), configuration.token())));
        this.addresses = new OwnAddresses(vertx, configuration, store, peers);
        this.features = new AgentFeatures(vertx, this, image, renewCertificates);
        this.server =
                new LocalPostgres(
                        configuration.postgres(),
                        features.hooks(),
                        Optional.of(features.repository()));
        server.alsoObserve(configuration::lookAtServer);
        configuration.onPostgresChange(this::applyPostgres);
        this.watchdog = watchdog(node.watchdog());
        this.ofLoop =
                new LoopParts(
                        node.scope(),
                        configuration,
                        store,
                        server,
                        peers,
                        new Guards(guard(), watchdog),
                        clock,
                        features.watching(Rules::decide),
                        onExit);
        this.loop = new HaLoop(ofLoop);
        keepCrashes();
        keepLeases();
        features.joinLoop();
    }

    NodeConfig node() {
        return node;
    }

    /** Starts a turn soon. Any thread may call it. */
    void wake() {
        clock.execute(loop::wake);
    }

    Path runtimeDirectory() throws IOException {
        return RuntimeDirectory.of(
                StartChecks.runtimeBase(), configuration.postgres().files().dataDir());
    }

    JoinCheck.Parts ofJoinCheck() {
        return new JoinCheck.Parts(
                this::node, () -> peerTls, configuration, owner, addresses, store, server, clock);
    }

    /**
     * Reads the files for calls to other members again. A missing file never ends the verification.
     */
    Future<Void> renewPeerTls() {
        NodeConfig asked = node;
        return vertx.executeBlocking(() -> readPeerTls(asked))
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

    private Optional<ImageDuties> prepareImage() throws RefusedConfigException {
        if (node.image().isEmpty()) {
            return Optional.empty();
        }
        try {
            ImageVolume.prepare(node, configuration.postgres());
            return Optional.of(
                    new ImageDuties(
                            node.image().get(), configuration::postgres, runtimeDirectory()));
        } catch (IOException e) {
            throw new RefusedConfigException("can't prepare the container's volume: " + e);
        }
    }

    private OperatorStore openEtcd() {
        EtcdClusterStore etcd =
                EtcdClusterStore.open(vertx, etcdConfig(node), Stores.path(node), clock::nanos);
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
            loop.keepCrashes(new CrashFile(runtimeDirectory()));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't save the crash count, so it starts from zero when this agent restarts");
        }
    }

    private void keepLeases() {
        try {
            loop.keepLeases(new LeaseFile(runtimeDirectory()));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't save the lease: if this agent is killed, the next one takes its"
                                    + " leadership over only when the lease has ended");
        }
    }

    static Optional<Path> guardProgram() {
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
                    clock,
                    () ->
                            InetSocketAddress.createUnresolved(
                                    node.rest().listen().host(), node.rest().listen().port()));
        } catch (IOException e) {
            throw new RefusedConfigException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Whether the data is another cluster's. Its files then stay as they are, because they prove
     * that.
     */
    boolean hasForeignData() {
        return owner instanceof ClusterClaim.Owner.OtherCluster;
    }

    /** Call it when {@link JoinCheck} has passed. */
    void claimData() {
        owner = new ClusterClaim.Owner.ThisCluster();
    }

    private void applyPostgres(PostgresConfig postgres) {
        if (hasForeignData()) {
            return;
        }
        server.applyConfiguration(postgres)
                .onSuccess(_ -> loop.wake())
                .onFailure(failure ->
                        LOG.atError()
                                .addKeyValue("error", failure.getMessage())
                                .log("the new configuration could not be applied"));
    }

    EtcdConfig etcdConfig(NodeConfig config) {
        return config.etcd().toConfig().withPins(pins(PinnedServers.ETCD));
    }

    /** See {@link PeerTls#options}. It blocks, and any thread may call it. */
    ClientSSLOptions readPeerTls(NodeConfig config) {
        return PeerTls.options(config.ctl(), pins(PinnedServers.MEMBERS));
    }

    private ServerPins pins(PinnedServers servers) {
        return servers.of(configuration.postgres().files().dataDir());
    }

    /** A CA file that only {@code kumkictl} can read must not keep the server down. */
    private ClientSSLOptions firstPeerTls() throws RefusedConfigException {
        try {
            return readPeerTls(node);
        } catch (IllegalArgumentException e) {
            if (node.ctl().certfile().isPresent()) {
                throw new RefusedConfigException(String.valueOf(e.getMessage()));
            }
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("the members' CA can't be used, so their certificates are pinned instead");
            return PeerTls.withoutFiles(pins(PinnedServers.MEMBERS));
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
