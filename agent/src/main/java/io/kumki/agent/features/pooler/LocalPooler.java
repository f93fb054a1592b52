package io.kumki.agent.features.pooler;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.time.LoopClock;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.PoolerStatus;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This member's two ports: where they lead, and when they are held. On the loop's context. */
final class LocalPooler {

    private static final Logger LOG = LoggerFactory.getLogger(LocalPooler.class);

    private final Pooler.Parts parts;
    private final LoopClock clock;
    private final Serving serving;
    private final boolean inSidecar;
    private final Problems problems = new Problems();
    private final Holds holds;
    private final SharedFiles files;
    private final FileUpdates updates;
    private final PoolerDriver primaryPort;
    private final PoolerDriver standbyPort;
    private final PrimarySearch search;
    private final PoolerRoutes routes;
    private final PoolerLoginCheck logins;
    private final Map<String, Future<Integer>> drains = new HashMap<>();
    private Situation last;
    private Optional<MemberName> leader = Optional.empty();
    private Optional<Target> primary = Optional.empty();
    private boolean confirmedInThisTurn;
    private boolean lost;
    private boolean closed;

    private SharedFiles.Revision revision = new SharedFiles.Revision(0, false, 0);

    LocalPooler(Pooler.Parts parts, Path directory, Serving serving, Situation first) {
        this.parts = parts;
        this.clock = parts.clock();
        this.serving = serving;
        this.last = first;
        this.inSidecar = directory.startsWith(SidecarPooler.SHARED);
        this.holds = new Holds(directory.resolve("holds"), problems);
        this.files =
                new SharedFiles(
                        directory,
                        problems,
                        Optional.of(parts.node().get())
                                .filter(NodeConfig::standalone)
                                .map(_ -> UUID.randomUUID().toString()));
        this.updates =
                new FileUpdates(
                        parts,
                        new ModeSearch(parts, directory, files, problems),
                        serving,
                        holds,
                        this::filesUpdated);
        this.primaryPort =
                new PoolerDriver(
                        directory.resolve("primary"),
                        "pgbouncer.listen",
                        inSidecar ? (home, _) -> new SidecarPooler(home) : this::detached,
                        clock,
                        problems);
        this.standbyPort =
                new PoolerDriver(
                        directory.resolve("standby"),
                        "pgbouncer.standby_listen",
                        this::detached,
                        clock,
                        problems);
        this.search =
                new PrimarySearch(
                        parts.peers(),
                        clock,
                        member ->
                                Target.of(member)
                                        .ifPresentOrElse(
                                                target -> {
                                                    follow(target);
                                                    steer();
                                                },
                                                this::searchAgain));
        this.routes = new PoolerRoutes(serving, search, clock, this::steer);
        this.logins =
                new PoolerLoginCheck(
                        directory.resolve("primary"),
                        clock,
                        problems,
                        () -> files.installed().flatMap(primaryPort::way));
    }

    private PoolerProcess detached(Path directory, Runnable onExit) {
        return new DetachedPooler(directory, parts.timerProgram(), onExit);
    }

    /** Not in maintenance mode, where no timer would end a pooler whose member stays away. */
    boolean outlivesContainer() {
        return inSidecar && !last.paused();
    }

    /**
     * A pooler that has found no other primary ends with the container, so that its clients move.
     */
    Future<Void> outliveAgent() {
        return inSidecar && primary.filter(target -> !target.member().equals(last.me())).isPresent()
                ? primaryPort.outliveAgent().mapEmpty()
                : Future.succeededFuture();
    }

    PoolerLoginCheck logins() {
        return logins;
    }

    void afterTurn(Situation s) {
        last = s;
        confirmedInThisTurn = false;
        routes.observe(s);
        leader = s.cluster().leader();
        if (serving.admitsClients(s) && !holds.byProcedure()) {
            holds.remove(Holds.FOR_LOCAL_SERVER);
        }
        // its address may have changed
        primary =
                primary.map(known ->
                        known.member().equals(s.me())
                                ? local()
                                : s.cluster()
                                        .member(known.member())
                                        .flatMap(Target::of)
                                        .orElse(known));
        boolean wasLost = lost;
        lost = PoolerRoutes.isLost(s, primary);
        if (lost && !wasLost && !s.paused() && begin(Holds.FOR_PRIMARY).isPresent()) {
            LOG.info("the primary's machine is silent, so the pooler holds its clients");
        }
        steer();
        updateFiles();
    }

    /** Replaces the turns after the loop has ended. */
    void leaderIs(Optional<MemberName> member) {
        leader = member;
        steer();
    }

    List<Member> others() {
        return last.cluster().members().values().stream()
                .filter(member -> !member.name().equals(last.me()))
                .toList();
    }

    /** Begins or renews holds, and returns the transactions that outlast the drain. Never fails. */
    Future<Integer> hold(String... names) {
        Optional<PoolerSettings> settings = begin(names);
        steer();
        return settings.map(
                        now -> {
                            Future<Integer> standby = standbyPort.drained(now.drainTimeout());
                            return primaryPort
                                    .drained(now.drainTimeout())
                                    .compose(open -> standby.map(more -> open + more));
                        })
                .orElse(Future.succeededFuture(0));
    }

    Future<Integer> keepHeld(String id) {
        String name = Holds.ofProcedure(id);
        Future<Integer> drain = drains.get(name);
        if (drain == null || !holds.has(name)) {
            drain = hold(name).onSuccess(open -> Pooler.reportOpen(last.me(), open));
            drains.put(name, drain);
        } else {
            begin(name);
            steer();
        }
        return drain;
    }

    void release(String id) {
        String name = Holds.ofProcedure(id);
        drains.remove(name);
        if (holds.has(name)) {
            begin(Holds.FOR_PRIMARY, Holds.FOR_LOCAL_SERVER);
            holds.remove(name);
            steer();
        }
    }

    /** Lets the open transactions end, and then disconnects all clients. Never fails. */
    Future<Void> close() {
        return hold(Holds.ofProcedure("shutdown"))
                .compose(_ -> {
                    closed = true;
                    holds.remove(Holds.ofProcedure("shutdown"));
                    return steer();
                });
    }

    /** Whether clients wait for a primary that another member may still become. */
    boolean expectsPrimary() {
        return holds.has(Holds.FOR_PRIMARY) && !holds.byProcedure() && !search.hopeless();
    }

    /**
     * Returns whether the port to the primary has done it. A held one does it before it continues.
     */
    Future<Boolean> reconnect() {
        routes.renew();
        return steer().map(_ ->
                primaryPort
                        .status()
                        .filter(port -> port.state() != PoolerStatus.State.DOWN)
                        .isPresent());
    }

    PoolerStatus status(PoolerStatus.Applications applications) {
        SortedMap<String, PoolerStatus.Port> ports = new TreeMap<>();
        primaryPort.status().ifPresent(port -> ports.put("primary", port));
        standbyPort.status().ifPresent(port -> ports.put("standby", port));
        return new PoolerStatus(
                ports,
                problems.all(),
                problems.about(SharedFiles.HBA_PROBLEM),
                files.installed()
                        .map(program ->
                                parts.settings()
                                        .filter(PoolerSettings::sharesSessions)
                                        .filter(settings ->
                                                !SessionReset.keepsStatements(program, settings))
                                        .isEmpty()),
                applications);
    }

    /** Whether an application had a connection at the last look. */
    boolean isUsed() {
        return Stream.of(primaryPort, standbyPort)
                .flatMap(port -> port.status().stream())
                .anyMatch(port -> port.counts().pools() > 0);
    }

    /**
     * Passes the present state to the search and the ports. Completes when the ports have applied
     * it.
     */
    Future<Void> steer() {
        if (holds.expire(clock.nanos()) && !holds.byProcedure()) {
            LOG.warn(
                    "no server was ready within pgbouncer.hold_timeout, so the pooler's clients may see errors");
        }
        if (serving.now()) {
            follow(local());
        }
        Optional<PoolerSettings> settings = parts.settings().filter(_ -> !closed);
        boolean held = holds.has(Holds.FOR_PRIMARY);
        Optional<MemberName> newLeader =
                leader.filter(_ -> !leader.equals(primary.map(Target::member)));
        // without a leader key, only the members can tell whether the target still serves
        boolean askAll = held || (leader.isEmpty() && !last.leads() && !confirmedInThisTurn);
        Optional<MemberName> doubted = newLeader.or(() -> leader.filter(search::declined));
        search.among(
                settings.isEmpty() || holds.byProcedure()
                        ? List.of()
                        : others().stream()
                                .filter(member ->
                                        askAll || doubted.equals(Optional.of(member.name())))
                                .toList(),
                leader.or(
                        () -> primary.map(Target::member).filter(_ -> !held && last.etcdSilent())),
                newLeader.filter(_ -> !held && last.cluster().hasRunningPrimary()));
        Route toPrimary = routes.toPrimary(last, primary);
        Route toLocal = routes.toLocal(last, local());
        problems.list(
                "the pooler's port to the local standby is closed",
                toLocal.state() == Route.State.CUT_OFF
                                && settings.flatMap(PoolerSettings::standbyListen).isPresent()
                        ? List.of("that standby gets no readers; see no_readers in GET /patroni")
                        : List.of());
        problems.list(
                "the pooler is closed, so that clients try another member",
                toPrimary.state() == Route.State.CUT_OFF
                        ? List.of("it can't reach a primary; check this member's network")
                        : List.of());
        return Future.join(
                        primaryPort.reach(
                                settings.map(now ->
                                        goal(now, now.listen(), toPrimary, Holds.FOR_PRIMARY))),
                        standbyPort.reach(
                                settings.flatMap(now ->
                                        now.standbyListen()
                                                .map(listen ->
                                                        goal(
                                                                now,
                                                                listen,
                                                                toLocal,
                                                                Holds.FOR_LOCAL_SERVER)))))
                .mapEmpty();
    }

    private Optional<PoolerSettings> begin(String... names) {
        Optional<PoolerSettings> settings = parts.settings().filter(PoolerSettings::holds);
        settings.ifPresent(now -> {
            for (String name : names) {
                if (!name.equals(Holds.FOR_LOCAL_SERVER) || now.standbyListen().isPresent()) {
                    holds.put(name, clock.nanos() + now.holdTimeout().toNanos());
                }
            }
            search.reset();
        });
        return settings;
    }

    /** In the next turn, when the member may have published its address. */
    private void searchAgain() {
        search.reset();
    }

    private void follow(Target target) {
        if (holds.has(Holds.FOR_PRIMARY) || !primary.equals(Optional.of(target))) {
            LOG.atInfo()
                    .addKeyValue("member", target.member())
                    .addKeyValue("address", target.address())
                    .log("the pooler leads to the primary");
        }
        primary = Optional.of(target);
        confirmedInThisTurn = true;
        holds.remove(Holds.FOR_PRIMARY);
        search.reset();
    }

    private PoolerDriver.Goal goal(
            PoolerSettings settings, HostPort listen, Route route, String hold) {
        long heldUntil = holds.untilNanos(hold);
        // counted from the last turn, so that a loop that hangs is no better than a missing agent
        long end = Math.max(heldUntil, last.nowNanos()) + last.settings().timing().ttl().toNanos();
        return new PoolerDriver.Goal(
                settings,
                listen,
                route,
                parts.postgres().get().listen().database(),
                revision,
                heldUntil,
                last.paused() ? 0 : end);
    }

    /**
     * A single container's {@code pg_hba} always admits loopback, but not always its own address.
     */
    private Target local() {
        PostgresConfig.Listen listen = parts.postgres().get().listen();
        return new Target(
                last.me(),
                parts.node().get().standalone()
                        ? new HostPort("127.0.0.1", listen.port())
                        : new HostPort(listen.connectHost(), listen.connectPort()));
    }

    private void updateFiles() {
        Set<Privileges.Pool> pools = new HashSet<>(primaryPort.pools());
        pools.addAll(standbyPort.pools());
        boolean serves =
                !holds.byProcedure()
                        && routes.toPrimary(last, primary).state() == Route.State.SERVES;
        updates.request(last, new SharedFiles.Usage(primary.filter(_ -> serves), pools));
    }

    private void filesUpdated(SharedFiles.Revision written) {
        if (written.renewals() != revision.renewals()) {
            routes.renew();
        }
        if (!written.equals(revision)) {
            revision = written;
            steer();
        }
    }
}
