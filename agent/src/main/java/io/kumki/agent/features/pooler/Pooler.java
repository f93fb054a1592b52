package io.kumki.agent.features.pooler;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.roles.RoleListener;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.node.Companion;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.leader.Stalls;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.PoolerControl;
import io.kumki.restapi.PoolerStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pooler as the rest of the agent sees it (ADR 20). Before a planned stop, and when its server
 * fails, the leader holds all members' poolers. Each of them then finds the next primary by itself.
 *
 * <p>On a member without a pooler, it only tells the others whether the local server serves.
 */
public final class Pooler implements Companion, RoleListener, ClientHold, PoolerControl {

    private static final Logger LOG = LoggerFactory.getLogger(Pooler.class);

    /** For the way to another member and back, besides its drain. */
    private static final Duration CALL_MARGIN = Duration.ofMillis(500);

    private static final Duration STATUS_AGE = Duration.ofMillis(500);
    private static final Duration STATUS_LIMIT = Duration.ofMillis(100);

    /** Enough for a refusal and its second try. */
    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(2);

    /** How long an ending agent waits for the next primary. The next agent continues the hold. */
    private static final Duration ENDING_LIMIT = Duration.ofSeconds(5);

    private static final Duration ENDING_STEP = Duration.ofMillis(50);

    /**
     * @param runtimeBase see {@link RuntimeDirectory}
     */
    public record Parts(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            PoolMode mode,
            HttpPeers peers,
            LoopClock clock,
            Path runtimeBase,
            Optional<Path> timerProgram) {

        /** In the mode that is in force. Empty without a pooler. */
        Optional<PoolerSettings> settings() {
            return node.get().pooler().map(mode::applyTo);
        }
    }

    private record Snapshot(PoolerStatus status, long takenNanos) {}

    private final Parts parts;
    private final LoopClock clock;
    private final Serving serving;
    private final MisfitWatch misfits;
    private final Promise<Void> firstTurn = Promise.promise();
    private final Problems problems = new Problems();
    private Optional<LocalPooler> local = Optional.empty();
    private List<PoolerLog> logs = List.of();
    private boolean holdsForFailure;
    private volatile boolean enabled;
    private volatile Optional<Snapshot> snapshot = Optional.empty();

    public Pooler(Parts parts) {
        this.parts = parts;
        this.clock = parts.clock();
        this.serving = new Serving(clock);
        this.misfits = new MisfitWatch(parts.runtimeBase(), clock::nanos);
    }

    /** See {@link MisfitWatch#logWrapper}. On any thread. A mode that isn't named may change. */
    public List<String> logWrapper() {
        return parts.timerProgram()
                .filter(_ -> sharesSessions(parts.node().get().pooler()))
                .map(program ->
                        misfits.logWrapper(program, parts.postgres().get().files().dataDir()))
                .orElse(List.of());
    }

    private static boolean sharesSessions(Optional<PoolerSettings> settings) {
        return settings.filter(PoolerSettings::sharesSessions).isPresent();
    }

    private void watchApplications() {
        if (sharesSessions(parts.settings())) {
            local.filter(LocalPooler::isUsed).ifPresent(_ -> misfits.poolerIsUsed());
            misfits.checkSoon(parts.postgres().get().files().dataDir());
        }
    }

    @Override
    public void afterTurn(Situation s) {
        boolean served = serving.now();
        serving.observe(s);
        boolean failing =
                s.iHoldKey()
                        && !s.paused()
                        && (Stalls.endLeadershipSoon(s)
                                || !s.server().running()
                                        && s.ongoing()
                                                .filter(work ->
                                                        work.operation()
                                                                instanceof Operation.StepDown)
                                                .isEmpty());
        boolean wasEnabled = enabled;
        enabled = parts.node().get().pooler().isPresent();
        if (!enabled && !wasEnabled && firstTurn.future().isComplete()) {
            return;
        }
        Optional<DynamicConfig> stored = s.cluster().config().filter(_ -> !s.etcdSilent());
        parts.node().get().pooler().ifPresent(own -> parts.mode().observe(own, stored));
        if (local.isEmpty()) {
            open(s);
        }
        local.ifPresent(pooler -> pooler.afterTurn(s));
        Optional<Path> logDirectory =
                PoolerLog.directory(parts.node().get(), parts.postgres().get().files().dataDir());
        logs.forEach(log -> log.saveSoon(logDirectory));
        watchApplications();
        firstTurn.tryComplete();
        if (failing && (served || !holdsForFailure && Stalls.endLeadershipSoon(s))) {
            holdAll();
        }
        holdsForFailure = failing;
    }

    /** The server is failing, so nothing waits for the drain. */
    private void holdAll() {
        Optional<PoolerSettings> settings = parts.settings().filter(PoolerSettings::holds);
        if (settings.isPresent() && local.isPresent()) {
            LOG.info("the primary has failed, so the poolers hold their clients");
            local.get()
                    .others()
                    .forEach(member ->
                            holdOther(member, settings.get().drainTimeout().plus(CALL_MARGIN)));
            local.get().hold(Holds.FOR_PRIMARY);
        }
    }

    /** This also runs for a pooler that was turned off while no agent ran, in order to end it. */
    private void open(Situation s) {
        try {
            Path directory =
                    RuntimeDirectory.of(
                                    parts.runtimeBase(), parts.postgres().get().files().dataDir())
                            .toAbsolutePath()
                            .resolve("pooler");
            directory =
                    parts.node()
                            .get()
                            .pooler()
                            .flatMap(PoolerSettings::sidecar)
                            .map(SidecarPooler.SHARED::resolve)
                            .orElse(directory);
            if (enabled || Files.exists(directory)) {
                local = Optional.of(new LocalPooler(parts, directory, serving, s));
                logs =
                        List.of(
                                new PoolerLog(directory.resolve("primary")),
                                new PoolerLog(directory.resolve("standby")));
            }
        } catch (IOException e) {
            problems.list(
                    "the pooler has no directory", enabled ? List.of(e.toString()) : List.of());
        }
    }

    @Override
    public Future<Void> beforePlannedStop(Duration limit) {
        serving.stops();
        Optional<PoolerSettings> settings = parts.settings().filter(PoolerSettings::holds);
        if (settings.isEmpty() || local.isEmpty()) {
            return Future.succeededFuture();
        }
        long beganNanos = clock.nanos();
        List<Future<?>> drains = new ArrayList<>();
        for (Member member : local.get().others()) {
            drains.add(holdOther(member, settings.get().drainTimeout().plus(CALL_MARGIN)));
        }
        drains.add(holdLocal(Holds.FOR_PRIMARY, Holds.FOR_LOCAL_SERVER));
        return Future.join(drains)
                .onSuccess(_ ->
                        LOG.atInfo()
                                .addKeyValue(
                                        "millis",
                                        Duration.ofNanos(clock.nanos() - beganNanos).toMillis())
                                .log("the poolers hold their clients"))
                .mapEmpty();
    }

    @Override
    public Future<Void> beforeStandbyLeaderStop(Duration limit) {
        return beforePlannedStop(limit);
    }

    @Override
    public Future<Void> beforeStandbyRestart() {
        serving.stops();
        return holdLocal(Holds.FOR_LOCAL_SERVER);
    }

    private Future<Void> holdLocal(String... holds) {
        return local.map(pooler -> pooler.hold(holds))
                .orElse(Future.succeededFuture(0))
                .onSuccess(open -> reportOpen(new MemberName(parts.node().get().name()), open))
                .mapEmpty();
    }

    private Future<?> holdOther(Member member, Duration limit) {
        return parts.peers()
                .callPooler(member, "hold", limit)
                .onSuccess(answer -> {
                    if (answer.isPresent()
                            && answer.get().get("open_transactions") instanceof Number open) {
                        reportOpen(member.name(), open.intValue());
                    }
                })
                .onFailure(failure ->
                        LOG.atWarn()
                                .addKeyValue("member", member.name())
                                .addKeyValue("error", failure.getMessage())
                                .log(
                                        "a member didn't confirm the hold, so the clients of its pooler may see errors"))
                .otherwiseEmpty();
    }

    static void reportOpen(MemberName member, int transactions) {
        if (transactions > 0) {
            LOG.atWarn()
                    .addKeyValue("member", member)
                    .addKeyValue("transactions", transactions)
                    .log(
                            "transactions are still open after pgbouncer.drain_timeout; the server's stop ends them");
        }
    }

    /**
     * This comes from a member key, which may be old. {@link PrimarySearch} asks the member itself.
     */
    @Override
    public Future<Void> primaryChanged(MemberName primary) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> keepHeld(String id) {
        return firstTurn
                .future()
                .compose(_ ->
                        local.map(pooler -> pooler.keepHeld(id).<Void>mapEmpty())
                                .orElse(Future.succeededFuture()));
    }

    @Override
    public void release(String id) {
        firstTurn.future().onSuccess(_ -> local.ifPresent(pooler -> pooler.release(id)));
    }

    @Override
    public Future<Integer> hold() {
        return clock.onLoop(() ->
                parts.node().get().pooler().isEmpty()
                        ? Future.succeededFuture(0)
                        : firstTurn
                                .future()
                                .compose(_ ->
                                        local.map(pooler -> pooler.hold(Holds.FOR_PRIMARY))
                                                .orElse(Future.succeededFuture(0))));
    }

    @Override
    public Future<Reconnect> reconnect() {
        return clock.onLoop(() ->
                parts.node().get().pooler().isEmpty()
                        ? Future.succeededFuture(Reconnect.OFF)
                        : local.map(LocalPooler::reconnect)
                                .orElse(Future.succeededFuture(false))
                                .map(done -> done ? Reconnect.DONE : Reconnect.DOWN));
    }

    @Override
    public Future<Optional<Integer>> awaitServing() {
        return clock.onLoop(() ->
                serving.await().map(serves -> Optional.of(serving.timeline()).filter(_ -> serves)));
    }

    @Override
    public Optional<PoolerStatus> status() {
        return snapshot.filter(_ -> enabled).map(Snapshot::status);
    }

    @Override
    public Future<Void> refresh() {
        if (!enabled
                || snapshot.filter(last -> clock.nanos() - last.takenNanos() < STATUS_AGE.toNanos())
                        .isPresent()) {
            return Future.succeededFuture();
        }
        return clock.onLoop(() ->
                within(STATUS_LIMIT, local.map(LocalPooler::steer).orElse(Future.succeededFuture()))
                        .andThen(_ -> takeSnapshot()));
    }

    private void takeSnapshot() {
        // a later reader gets its result
        local.ifPresent(pooler -> pooler.logins().refresh());
        watchApplications();
        PoolerStatus status =
                local.map(pooler -> pooler.status(misfits.status()))
                        .orElseGet(() ->
                                new PoolerStatus(
                                        new TreeMap<>(),
                                        problems.all(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        misfits.status()));
        snapshot = Optional.of(new Snapshot(status, clock.nanos()));
    }

    /**
     * Logs in through the port to the primary, unless that was done in the last 22 seconds, or no
     * primary serves. After two seconds, it returns the earlier result. On any thread.
     *
     * @return empty without a pooler
     */
    public Future<Optional<PooledLogin>> checkLogin() {
        return clock.onLoop(() ->
                local.filter(_ -> enabled)
                        .map(LocalPooler::logins)
                        .map(logins ->
                                within(LOGIN_LIMIT, logins.refresh())
                                        .map(_ -> Optional.of(logins.last())))
                        .orElse(Future.succeededFuture(Optional.empty())));
    }

    /**
     * After the loop has ended: leads held clients to the next primary, and leaves PgBouncer
     * running. In a container without a sidecar it ends with the agent, so its clients stay held,
     * and none is cut off in a transaction. Never fails.
     *
     * @param machineStops PgBouncer is ended then, while the network still tells its clients
     */
    public Future<Void> close(ClusterStore store, Supplier<Future<Boolean>> machineStops) {
        if (!enabled
                || local.isEmpty()
                || parts.node().get().image().isPresent() && !local.get().outlivesContainer()) {
            return Future.succeededFuture();
        }
        LocalPooler pooler = local.get();
        return machineStops
                .get()
                .compose(stops -> stops ? closeForShutdown(pooler) : leaveRunning(pooler, store));
    }

    private Future<Void> closeForShutdown(LocalPooler pooler) {
        LOG.info("the machine is shutting down, so the pooler disconnects its clients");
        return within(
                ENDING_LIMIT.plus(
                        parts.node()
                                .get()
                                .pooler()
                                .map(PoolerSettings::drainTimeout)
                                .orElse(Duration.ZERO)),
                pooler.close());
    }

    private Future<Void> leaveRunning(LocalPooler pooler, ClusterStore store) {
        Promise<Void> settled = Promise.promise();
        settle(pooler, store, settled);
        // a new container takes longer to start than a new agent
        Duration limit =
                parts.node()
                        .get()
                        .pooler()
                        .filter(_ -> pooler.outlivesContainer())
                        .map(PoolerSettings::holdTimeout)
                        .orElse(ENDING_LIMIT);
        return within(limit, settled.future())
                .onComplete(_ -> settled.tryComplete())
                .compose(_ -> pooler.outliveAgent());
    }

    private void settle(LocalPooler pooler, ClusterStore store, Promise<Void> settled) {
        if (!pooler.expectsPrimary()) {
            pooler.steer().onComplete(_ -> settled.tryComplete());
        } else if (!settled.future().isComplete()) {
            store.read()
                    .onSuccess(view -> pooler.leaderIs(view.leader()))
                    .onComplete(
                            _ -> clock.schedule(ENDING_STEP, () -> settle(pooler, store, settled)));
        }
    }

    private Future<Void> within(Duration limit, Future<Void> work) {
        return Within.limit(work, limit, clock, TimeoutException::new).otherwiseEmpty();
    }
}
