package io.kumki.agent;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.agent.features.image.LastStop;
import io.kumki.agent.host.DataDirectoryLock;
import io.kumki.agent.host.HealthcheckFile;
import io.kumki.agent.host.LogOutput;
import io.kumki.agent.host.ServiceManager;
import io.kumki.agent.start.JoinCheck;
import io.kumki.agent.start.OwnAddresses;
import io.kumki.agent.start.UnprovenPrimary;
import io.kumki.agent.time.LagMeter;
import io.kumki.agent.time.Within;
import io.kumki.common.background.Background;
import io.kumki.config.InvalidConfigException;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.SharedAddress;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.ha.model.Action;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.server.RestServer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one agent through its life. In order: the store answers (until then a running primary is
 * stopped, see {@link UnprovenPrimary}), name and addresses are unique, REST opens, the loop
 * begins; at the end REST closes first.
 */
public final class Agent {

    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    /** How long an ending agent waits for its member key to show the stopped server. */
    private static final Duration LAST_WRITE_LIMIT = Duration.ofSeconds(1);

    private static final String NO_CONFIGURATION =
            "the agent can't run without the dynamic configuration; make it smaller with \"kumkictl edit-config\", then start the agent again";

    private final Vertx vertx;
    private final LocalConfigLoader loader;
    private final IntConsumer exit;
    private final AgentParts parts;

    private @Nullable RestServer rest;
    private @Nullable LagMeter lag;
    private boolean ending;
    private int exitCode;

    /** The last reload, so that the next one waits for it. */
    private Future<?> reloads = Future.succeededFuture();

    private boolean reloadWaits;

    private final ServiceManager manager = ServiceManager.of(System.getenv());

    /**
     * @param exit called once with the exit code when the agent has ended
     * @throws RefusedConfigException if {@code bootstrap.dcs} can't be used
     */
    public Agent(Vertx vertx, LocalConfigLoader loader, NodeConfig node, IntConsumer exit)
            throws RefusedConfigException {
        this.vertx = vertx;
        this.loader = loader;
        this.exit = exit;
        this.parts = new AgentParts(vertx, node, this::loopEnded, this::renewCertificates);
        parts.loop.accompany(_ -> endWithoutConfiguration());
        parts.loop.accompany(
                s -> parts.addresses.afterTurn(s.self(), s.cluster()).ifPresent(this::leave));
        parts.loop.accompany(_ -> manager.turned(parts.loop.snapshot(), ending));
    }

    /** Begins; may be called from any thread. */
    public void start() {
        parts.clock.execute(() -> {
            parts.store.configure(parts.configuration.initialSettings().timing());
            manager.keepAlive(parts.clock, this::lively);
            new JoinCheck(vertx, parts.ofJoinCheck(), () -> ending)
                    .run()
                    .onComplete(
                            this::openRest, refusal -> fail(String.valueOf(refusal.getMessage())));
        });
    }

    /** As {@code /liveness} answers; what comes before the loop runs on timers alone. */
    private boolean lively() {
        NodeSnapshot seen = parts.loop.snapshot();
        return rest == null
                || seen.settings().pause()
                || parts.clock.nanos()
                                - seen.loop().nextRunNanos()
                                - seen.loop().livenessLimitNanos()
                        < 0;
    }

    /** The key may also appear after the start. */
    private void endWithoutConfiguration() {
        var config = parts.loop.lastGoodView().flatMap(ClusterView::config);
        if (!ending && config.flatMap(DynamicConfig::unusable).isPresent()) {
            LOG.error(NO_CONFIGURATION);
            shutdown();
        }
    }

    private void leave(String sharedAddress) {
        LOG.atError()
                .addKeyValue("reason", sharedAddress)
                .addKeyValue("remedy", SharedAddress.REMEDY)
                .log("this new member's address is taken, so the agent ends");
        exitCode = 1;
        shutdown();
    }

    private void openRest(ClusterView view) {
        if (ending) {
            return;
        }
        var unusable = view.config().flatMap(DynamicConfig::unusable);
        if (unusable.isPresent()) {
            UnprovenPrimary.stop(parts.server, unusable.get().paused())
                    .onComplete(_ -> fail(NO_CONFIGURATION));
            return;
        }
        parts.claimData();
        RestConfig restConfig = parts.node().rest();
        RestServer.start(
                        vertx,
                        restConfig,
                        parts.features.view(loader.path()),
                        parts.features.control(this::reload))
                .compose(opened -> tellHealthcheck(restConfig, opened).map(opened))
                .onSuccess(opened -> {
                    if (ending) {
                        opened.close();
                        return;
                    }
                    rest = opened;
                    advertise(restConfig);
                    LOG.atInfo()
                            .addKeyValue("member", parts.node().name())
                            .addKeyValue("port", opened.port())
                            .addKeyValue(
                                    "locked",
                                    parts.lock.filter(DataDirectoryLock::held).isPresent())
                            .addKeyValue("volumeLocked", parts.volume.isPresent())
                            .log("the agent is ready: its REST API is open");
                    lag =
                            LagMeter.start(
                                    parts.clock,
                                    nanos -> {
                                        parts.loop.lagged(nanos);
                                        parts.loop.publisher().reportProgress();
                                    });
                    parts.loop.start();
                    parts.features.checkVersions();
                })
                .onFailure(failure ->
                        UnprovenPrimary.stop(
                                        parts.server, parts.configuration.initialSettings().pause())
                                .onComplete(_ -> fail(String.valueOf(failure.getMessage()))));
    }

    /** Always succeeds, on the loop's context. */
    private Future<Void> tellHealthcheck(RestConfig restConfig, RestServer opened) {
        return Background.platform("healthcheck-file")
                .run(
                        () ->
                                HealthcheckFile.write(
                                        parts.runtimeDirectory(),
                                        restConfig,
                                        parts.node(),
                                        opened.port()),
                        parts.clock::execute)
                .onFailure(failure ->
                        LOG.atWarn()
                                .addKeyValue("error", failure.getMessage())
                                .log("\"kumki healthcheck\" needs the URL as its second argument"))
                .otherwiseEmpty();
    }

    private void fail(String reason) {
        LOG.atError().addKeyValue("member", parts.node().name()).log(reason);
        end(1);
    }

    private void loopEnded(Action.Exit why) {
        parts.loop.endGuard();
        if (why.kind() == Action.ExitKind.FATAL) {
            LOG.atError()
                    .addKeyValue("member", parts.node().name())
                    .addKeyValue("reason", why.reason())
                    .log("the agent ends");
            end(1);
            return;
        }
        LOG.atInfo()
                .addKeyValue("member", parts.node().name())
                .addKeyValue("reason", why.reason())
                .log("the agent ends");
        // without that write, the member key expires with its lease
        Within.limit(
                        parts.loop.stopAfterTurn(),
                        LAST_WRITE_LIMIT,
                        parts.clock,
                        TimeoutException::new)
                .onComplete(_ -> end(exitCode));
    }

    /** Reads the local configuration again, as on SIGHUP; may be called from any thread. */
    public void reload() {
        parts.clock.execute(() -> {
            // a reload that hasn't begun yet reads the files for later requests too
            if (!reloadWaits) {
                reloadWaits = true;
                reloads = reloads.transform(_ -> reloadOnce());
            }
        });
    }

    private record Fresh(NodeConfig config, ClientSSLOptions peerTls) {}

    private Future<?> reloadOnce() {
        reloadWaits = false;
        manager.reloading();
        return Background.platform("reload")
                .call(this::readAgain, parts.clock::execute)
                .map(fresh -> {
                    if (!ending) {
                        apply(fresh);
                    }
                    return fresh;
                })
                .onFailure(this::refuseReload);
    }

    /** It blocks, because the files and the log may be on a volume that hangs. */
    private Fresh readAgain() throws InvalidConfigException, RefusedConfigException, IOException {
        NodeConfigReader.Reading reading = NodeConfigReader.read(loader.load());
        reading.warnings()
                .forEach(warning ->
                        LOG.atWarn()
                                .addKeyValue("reason", warning)
                                .log("the configuration needs attention"));
        requireSameMember(parts.node(), reading.config());
        OwnAddresses.requireFree(
                parts.node(),
                reading.config(),
                parts.loop.lastGoodView().orElse(ClusterView.EMPTY));
        Fresh fresh = new Fresh(reading.config(), parts.readPeerTls(reading.config()));
        LogOutput.configure(fresh.config().log());
        return fresh;
    }

    private void refuseReload(Throwable failure) {
        LOG.atError()
                .addKeyValue("error", failure.getMessage())
                .log("reload refused, the old configuration stays");
        manager.reloaded();
    }

    private void apply(Fresh fresh) {
        if (parts.store instanceof EtcdClusterStore etcd) {
            etcd.reconfigure(parts.etcdConfig(fresh.config()));
        }
        parts.reconfigure(fresh.config(), fresh.peerTls());
        if (parts.hasForeignData()) {
            manager.reloaded();
            return;
        }
        RestConfig restConfig = fresh.config().rest();
        RestServer open = rest;
        if (open != null) {
            open.reconfigure(restConfig)
                    .compose(_ -> tellHealthcheck(restConfig, open))
                    .onSuccess(_ -> advertise(restConfig))
                    .onFailure(failure ->
                            LOG.atError()
                                    .addKeyValue("error", failure.getMessage())
                                    .log("REST API keeps its old settings"));
        } else {
            advertise(restConfig); // the join check must see the new address
        }
        parts.server
                .reload()
                .onFailure(failure ->
                        LOG.atError()
                                .addKeyValue("error", failure.getMessage())
                                .log("the server could not be reloaded"))
                .onComplete(_ -> manager.reloaded());
        parts.loop.wake();
    }

    /** The agent's keys in etcd and its lease belong to the member that it started as. */
    private static void requireSameMember(NodeConfig running, NodeConfig fresh) {
        if (fresh.standalone() != running.standalone()) {
            throw new IllegalArgumentException("adding or removing etcd needs a restart");
        }
        String now = Stores.path(running).key("members/" + running.name());
        String wanted = Stores.path(fresh).key("members/" + fresh.name());
        if (!now.equals(wanted)) {
            throw new IllegalArgumentException(
                    "name, scope, namespace or citus.group would make this member %s instead of %s. Change it back, or restart the agent"
                            .formatted(wanted, now));
        }
    }

    /** Reads only the TLS files again, because the configuration may be half edited. */
    private void renewCertificates() {
        if (rest != null && !ending) {
            Future.join(rest.renewCertificates(), parts.renewPeerTls())
                    .onFailure(failure ->
                            LOG.atError()
                                    .addKeyValue("error", failure.getMessage())
                                    .log(
                                            "changed TLS files are refused; the previous ones stay in force"));
        }
    }

    /** The others learn of the address, and of http or https, once it is served. */
    private void advertise(RestConfig restConfig) {
        parts.configuration.advertise(restConfig.advertisedUrl());
        parts.loop.wake();
    }

    /**
     * Ends cleanly: closes the REST API, stops the server and releases the leader key. On any
     * thread.
     */
    public void shutdown() {
        parts.clock.execute(() -> {
            if (ending) {
                return;
            }
            ending = true;
            manager.stopping();
            if (rest == null) {
                UnprovenPrimary.stop(parts.server, parts.configuration.initialSettings().pause())
                        .onComplete(_ -> end(0));
                return;
            }
            parts.features.nextDrain().ifPresentOrElse(rest::closeAfter, rest::close);
            parts.loop.requestShutdown();
        });
    }

    private void end(int code) {
        if (!ending) {
            ending = true;
            manager.stopping();
        }
        parts.loop.stop();

        if (lag != null) {
            lag.end();
        }
        // before the loop has begun, a running server may be another agent's
        Future<Void> stopped =
                parts.node().image().isPresent() && rest != null
                        ? LastStop.of(parts.server)
                        : Future.succeededFuture();
        Future<?> features =
                parts.features.close(
                        manager, () -> Future.join(parts.store.close(), parts.peers.close()));
        Future.join(features, stopped.compose(_ -> parts.server.close()))
                .onComplete(_ -> exit.accept(code));
    }
}
