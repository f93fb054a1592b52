package io.kumki.agent;

import io.kumki.agent.backup.Backups;
import io.kumki.agent.changes.LeaderChangeRecorder;
import io.kumki.agent.citus.CitusNode;
import io.kumki.agent.citus.GroupCheck;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.InvalidConfigException;
import io.kumki.agent.config.LocalConfigLoader;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.NodeConfigReader;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.WatchdogSettings;
import io.kumki.agent.ha.model.Action;
import io.kumki.agent.host.CrashFile;
import io.kumki.agent.host.DataDirectoryLock;
import io.kumki.agent.host.HealthcheckFile;
import io.kumki.agent.host.LogOutput;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.host.ServiceManager;
import io.kumki.agent.image.ImageDuties;
import io.kumki.agent.image.ImageVolume;
import io.kumki.agent.image.LastStop;
import io.kumki.agent.lease.Guard;
import io.kumki.agent.lease.Guards;
import io.kumki.agent.lease.LeaseFile;
import io.kumki.agent.lease.LeaseGuard;
import io.kumki.agent.node.HaLoop;
import io.kumki.agent.node.LoopParts;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.peers.NameCheck;
import io.kumki.agent.peers.PeerTls;
import io.kumki.agent.postgres.LocalPostgres;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.restore.Restorer;
import io.kumki.agent.roles.RoleAnnouncer;
import io.kumki.agent.time.LagMeter;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.agent.time.Within;
import io.kumki.agent.watchdog.Watchdog;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.environment.ImageFiles;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.dcs.etcd.FileClusterStore;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.RestServer;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The composition root: wires one agent and takes it through its life. In order: the store answers
 * (until then a running primary is stopped, see {@link UnprovenPrimary}), the name is unique, REST
 * opens, the loop begins; at the end REST closes first.
 */
public final class Agent {

    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    /** Between two tries to reach a store that doesn't answer at start. */
    private static final Duration STORE_RETRY = Duration.ofSeconds(5);

    /** How long an ending agent waits for its member key to show the stopped server. */
    private static final Duration LAST_WRITE_LIMIT = Duration.ofSeconds(1);

    private static final String NO_CONFIGURATION =
            "the agent can't run without the dynamic configuration; make it smaller with \"kumkictl edit-config\", then start the agent again";

    private final Vertx vertx;
    private final LocalConfigLoader loader;
    private final IntConsumer exit;
    private final LoopClock clock;
    private final AgentConfiguration configuration;
    private final OperatorStore store;
    private final LocalPostgres server;
    private final HttpPeers peers;
    private final Optional<CitusNode> citus;
    private final Backups backups;
    private final HaLoop loop;
    private final LoopParts parts;
    private final Optional<DataDirectoryLock> lock;
    private final Optional<VolumeLock> volume;
    private final Watchdog watchdog;
    private NodeConfig node;
    private ClientSSLOptions peerTls;
    private @Nullable RestServer rest;
    private @Nullable LagMeter lag;
    private boolean ending;
    private final ServiceManager manager = ServiceManager.of(System.getenv());

    /**
     * @param exit called once with the exit code when the agent has ended
     * @throws RefusedConfigException if {@code bootstrap.dcs} can't be used
     */
    public Agent(Vertx vertx, LocalConfigLoader loader, NodeConfig node, IntConsumer exit)
            throws RefusedConfigException {
        this.vertx = vertx;
        this.loader = loader;
        this.node = node;
        this.exit = exit;
        Context context = vertx.getOrCreateContext();
        this.clock = new VertxClock(vertx, context);
        this.configuration =
                new AgentConfiguration(node, Mapping.rest(node.rest()).advertisedUrl());
        this.lock = StartChecks.lock(configuration.postgres().files().dataDir());
        StartChecks.refuseUnfit(configuration);
        if (node.citus().isPresent()) {
            StartChecks.requireCitus(configuration.postgres());
        }
        this.volume = StartChecks.lockVolume(configuration.postgres().files().dataDir());
        Optional<ImageDuties> image = prepareImage();
        this.store = node.standalone() ? openFile() : openEtcd();
        this.peerTls = peerTls(node);
        this.peers =
                new HttpPeers(
                        vertx, clock, () -> Mapping.authorization(this.node), () -> this.peerTls);
        this.citus = node.citus().map(this::citusNode);
        RoleAnnouncer roles = new RoleAnnouncer(citus.stream().toList(), clock);
        this.server = new LocalPostgres(configuration.postgres(), hooks(roles));
        configuration.onPostgresChange(this::applyPostgres);
        this.watchdog = watchdog(node.watchdog());
        this.backups = new Backups(this::backupSettings, configuration::postgres, clock);
        Restorer restorer = restorer();
        this.parts =
                new LoopParts(
                        node.scope(),
                        configuration,
                        store,
                        server,
                        peers,
                        new Guards(guard(), watchdog),
                        clock,
                        new LeaderChangeRecorder(store).watching(restorer::decide),
                        this::loopEnded);
        this.loop = new HaLoop(parts);
        keepCrashes();
        keepLeases();
        citus.ifPresent(loop::accompany);
        loop.accompany(roles);
        loop.accompany(new NameWarnings());
        loop.accompany(new RewindGrants(configuration::postgres));
        loop.accompany(restorer::afterTurn);
        loop.accompany(backups::afterTurn);
        loop.accompany(_ -> endWithoutConfiguration());
        image.ifPresent(duties -> loop.accompany(duties::afterTurn));
        loop.accompany(_ -> manager.turned(loop.snapshot(), ending));
    }

    /**
     * Empty while a restore reads the repository, because a new backup could expire what it needs.
     */
    private Optional<BackupSettings> backupSettings() {
        boolean restoring =
                loop.lastGoodView().flatMap(view -> view.restore().started()).isPresent();
        return restoring ? Optional.empty() : node.backup();
    }

    private Restorer restorer() {
        Restorer restorer =
                new Restorer(
                        () -> node,
                        configuration::postgres,
                        store,
                        () -> clock.execute(loop::wake));
        server.alsoObserve(restorer::look);
        return restorer;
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
                roles.beforePlannedStop(limit);
            }
        };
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
        EtcdClusterStore etcd =
                EtcdClusterStore.open(
                        vertx, Mapping.etcd(node.etcd()), Mapping.path(node), clock::nanos);
        etcd.limitMembers(new MemberName(node.name()));
        etcd.refuseTooLargeConfig(configuration.previousDynamicConfig());
        return etcd;
    }

    private OperatorStore openFile() throws RefusedConfigException {
        FileClusterStore file =
                FileClusterStore.open(
                        vertx, Path.of(ImageFiles.STORE), Mapping.path(node), clock::nanos);
        try {
            file.restart(
                    Restorer.systemIdentifier(configuration.postgres().files().dataDir()),
                    configuration.ownDynamicConfig());
            return file;
        } catch (IOException e) {
            throw new RefusedConfigException("can't open the server's state: " + e);
        }
    }

    private static ClientSSLOptions peerTls(NodeConfig node) throws RefusedConfigException {
        try {
            return PeerTls.options(node.ctl());
        } catch (IllegalArgumentException e) {
            throw new RefusedConfigException(String.valueOf(e.getMessage()));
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

    private Guard guard() throws RefusedConfigException {
        try {
            return LeaseGuard.of(
                    node.leaseGuard(),
                    Optional.ofNullable(System.getProperty("kumki.lease-guard"))
                            .filter(path -> !path.isEmpty())
                            .map(Path::of),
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

    /** Begins; may be called from any thread. */
    public void start() {
        clock.execute(() -> {
            store.configure(configuration.initialSettings().timing());
            manager.keepAlive(clock, this::lively);
            reachStore(1);
        });
    }

    /** As {@code /liveness} answers; what comes before the loop runs on timers alone. */
    private boolean lively() {
        NodeSnapshot node = loop.snapshot();
        return rest == null
                || node.settings().pause()
                || clock.nanos() - node.loop().nextRunNanos() - node.loop().livenessLimitNanos()
                        < 0;
    }

    private void reachStore(int attempt) {
        store.read()
                .compose(view ->
                        wrongGroup(view)
                                .map(refusal ->
                                        refusal.or(() ->
                                                StartChecks.joinRefusal(
                                                        view, node, configuration.postgres())))
                                .onSuccess(refusal ->
                                        refusal.ifPresentOrElse(this::fail, () -> checkName(view))))
                .onFailure(failure -> {
                    LOG.atError()
                            .addKeyValue("attempt", attempt)
                            .addKeyValue("error", failure.getMessage())
                            .log(
                                    "etcd can't be reached; no data is touched, next try in "
                                            + STORE_RETRY.toSeconds()
                                            + " s");
                    UnprovenPrimary.stop(server, configuration.initialSettings().pause())
                            .onComplete(_ ->
                                    clock.schedule(
                                            STORE_RETRY, () -> reachStoreAgain(attempt + 1)));
                });
    }

    private Future<Optional<String>> wrongGroup(ClusterView view) {
        // a cluster that became a Citus group has left its old keys behind, so those prove nothing
        if (node.citus().isPresent() && view.systemIdentifier().isPresent()) {
            return Future.succeededFuture(Optional.empty());
        }
        return vertx.executeBlocking(
                        () -> StartChecks.systemIdentifier(configuration.postgres()).orElse(null))
                .compose(identifier ->
                        identifier != null
                                ? GroupCheck.refusal(store, node.citus(), identifier)
                                : Future.succeededFuture(Optional.empty()));
    }

    private void reachStoreAgain(int attempt) {
        if (!ending) {
            reachStore(attempt);
        }
    }

    /**
     * Any answer at all from the address in our own member key means that another node has this
     * name.
     */
    private void checkName(ClusterView view) {
        Optional<String> url =
                view.member(new MemberName(node.name()))
                        .map(Member::addresses)
                        .flatMap(Member.Addresses::apiUrl);
        if (url.isEmpty()) {
            openRest(view);
            return;
        }
        NameCheck.answers(vertx, clock, url.get(), peerTls, NameCheck.LIMIT)
                .onSuccess(answer ->
                        answer.ifPresentOrElse(
                                how ->
                                        // the server here may be the other one's: left alone
                                        fail(
                                                "Can't start; there is already a node named '"
                                                        + node.name()
                                                        + "' running (it "
                                                        + how
                                                        + " at "
                                                        + url.get()
                                                        + "); give this one another name"),
                                () -> nobodyAnswers(url.get(), view)));
    }

    /** Only this agent could answer at a local address, so no answer there proves nothing. */
    private void nobodyAnswers(String url, ClusterView view) {
        vertx.executeBlocking(() -> NameCheck.own(url))
                .onSuccess(own -> {
                    if (own) {
                        LOG.atInfo()
                                .addKeyValue("member", node.name())
                                .addKeyValue("url", url)
                                .log(
                                        "this name resolves to this host, so it doesn't show"
                                                + " whether another node has the same name");
                    }
                    openRest(view);
                })
                .onFailure(failure -> fail(String.valueOf(failure.getMessage())));
    }

    /** The key may also appear after the start. */
    private void endWithoutConfiguration() {
        var config = loop.lastGoodView().flatMap(ClusterView::config);
        if (!ending && config.flatMap(DynamicConfig::unusable).isPresent()) {
            LOG.error(NO_CONFIGURATION);
            shutdown();
        }
    }

    private void openRest(ClusterView view) {
        if (ending) {
            return;
        }
        var unusable = view.config().flatMap(DynamicConfig::unusable);
        if (unusable.isPresent()) {
            UnprovenPrimary.stop(server, unusable.get().paused())
                    .onComplete(_ -> fail(NO_CONFIGURATION));
            return;
        }
        RestServer.start(
                        vertx,
                        Mapping.rest(node.rest()),
                        new AgentView(
                                loop.publisher(),
                                clock,
                                server::walPosition,
                                citus,
                                backups::status),
                        new AgentControl(loop, parts, this::reload, citus, Optional.of(backups)))
                .onSuccess(opened -> {
                    if (ending) {
                        opened.close();
                        return;
                    }
                    rest = opened;
                    tellHealthcheck(Mapping.rest(node.rest()), opened);
                    LOG.atInfo()
                            .addKeyValue("member", node.name())
                            .addKeyValue("port", opened.port())
                            .addKeyValue("locked", lock.filter(DataDirectoryLock::held).isPresent())
                            .addKeyValue("volumeLocked", volume.isPresent())
                            .log("the agent is ready: its REST API is open");
                    lag =
                            LagMeter.start(
                                    clock,
                                    nanos -> {
                                        loop.lagged(nanos);
                                        loop.publisher().reportProgress();
                                    });
                    loop.start();
                })
                .onFailure(failure ->
                        UnprovenPrimary.stop(server, configuration.initialSettings().pause())
                                .onComplete(_ -> fail(String.valueOf(failure.getMessage()))));
    }

    private void tellHealthcheck(RestConfig restConfig, RestServer opened) {
        try {
            HealthcheckFile.write(
                    RuntimeDirectory.of(
                            StartChecks.runtimeBase(), configuration.postgres().files().dataDir()),
                    restConfig,
                    node,
                    opened.port());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("\"kumki healthcheck\" needs the URL as its second argument");
        }
    }

    private void fail(String reason) {
        LOG.atError().addKeyValue("member", node.name()).log(reason);
        end(1);
    }

    private void loopEnded(Action.Exit why) {
        loop.endGuard();
        if (why.kind() == Action.ExitKind.FATAL) {
            LOG.atError()
                    .addKeyValue("member", node.name())
                    .addKeyValue("reason", why.reason())
                    .log("the agent ends");
            end(1);
            return;
        }
        LOG.atInfo()
                .addKeyValue("member", node.name())
                .addKeyValue("reason", why.reason())
                .log("the agent ends");
        // without that write, the member key expires with its lease
        Within.limit(loop.stopAfterTurn(), LAST_WRITE_LIMIT, clock, TimeoutException::new)
                .onComplete(_ -> end(0));
    }

    /** Reads the local configuration again, as on SIGHUP; may be called from any thread. */
    public void reload() {
        clock.execute(() -> {
            manager.reloading();
            NodeConfig fresh;
            RestConfig restConfig;
            ClientSSLOptions freshTls;
            try {
                NodeConfigReader.Reading reading = NodeConfigReader.read(loader.load());
                reading.warnings()
                        .forEach(warning ->
                                LOG.atWarn()
                                        .addKeyValue("reason", warning)
                                        .log("the configuration needs attention"));
                fresh = reading.config();
                if (fresh.standalone() != node.standalone()) {
                    throw new IllegalArgumentException("adding or removing etcd needs a restart");
                }
                restConfig = Mapping.rest(fresh.rest());
                freshTls = PeerTls.options(fresh.ctl());
                LogOutput.configure(fresh.log());
                if (store instanceof EtcdClusterStore etcd) {
                    etcd.reconfigure(Mapping.etcd(fresh.etcd()));
                }
            } catch (InvalidConfigException | IllegalArgumentException | IOException e) {
                LOG.atError()
                        .addKeyValue("error", e.getMessage())
                        .log("reload refused, the old configuration stays");
                manager.reloaded();
                return;
            }
            node = fresh;
            peerTls = freshTls;
            configuration.reload(fresh);
            watchdog.configure(fresh.watchdog());
            RestServer open = rest;
            if (open != null) {
                open.reconfigure(restConfig)
                        .onSuccess(_ ->
                                clock.execute(() -> {
                                    tellHealthcheck(restConfig, open);
                                    advertise(restConfig);
                                }))
                        .onFailure(failure ->
                                LOG.atError()
                                        .addKeyValue("error", failure.getMessage())
                                        .log("REST API keeps its old settings"));
            }
            server.reload()
                    .onFailure(failure ->
                            LOG.atError()
                                    .addKeyValue("error", failure.getMessage())
                                    .log("the server could not be reloaded"))
                    .onComplete(_ -> manager.reloaded());
            loop.wake();
        });
    }

    /** The others learn of the address, and of http or https, once it is served. */
    private void advertise(RestConfig restConfig) {
        configuration.advertise(restConfig.advertisedUrl());
        loop.wake();
    }

    /**
     * Ends cleanly: closes the REST API, stops the server and releases the leader key. On any
     * thread.
     */
    public void shutdown() {
        clock.execute(() -> {
            if (ending) {
                return;
            }
            ending = true;
            manager.stopping();
            if (rest == null) {
                UnprovenPrimary.stop(server, configuration.initialSettings().pause())
                        .onComplete(_ -> end(0));
                return;
            }
            rest.close();
            loop.requestShutdown();
        });
    }

    private void end(int code) {
        if (!ending) {
            ending = true;
            manager.stopping();
        }
        loop.stop();
        citus.ifPresent(CitusNode::close);
        if (lag != null) {
            lag.end();
        }
        // before the loop has begun, a running server may be another agent's
        Future<Void> stopped =
                node.image().isPresent() && rest != null
                        ? LastStop.of(server)
                        : Future.succeededFuture();
        Future.join(store.close(), stopped.compose(_ -> server.close()), peers.close())
                .onComplete(_ -> exit.accept(code));
    }
}
