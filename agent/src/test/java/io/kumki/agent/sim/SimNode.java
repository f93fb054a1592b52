package io.kumki.agent.sim;

import io.kumki.agent.features.backup.restore.Restorer;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.rolling.RollingRestarter;
import io.kumki.agent.features.upgrade.Upgrader;
import io.kumki.agent.lease.Guard;
import io.kumki.agent.lease.Guards;
import io.kumki.agent.lease.LeaseNotes;
import io.kumki.agent.node.HaLoop;
import io.kumki.agent.node.LoopParts;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.watchdog.Watchdog;
import io.kumki.dcs.ClusterStore;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A machine with a PostgreSQL and, most of the time, an agent. */
final class SimNode {

    private final String name;
    private final SimWorld world;
    private final Parts parts;
    private final SimClock.Rate rate;
    private final Machine machine = new Machine();
    private final SimServer server;
    private final Replication replication;
    private final SimCommits commits = new SimCommits(this);
    private final SimLeaseGuard guard;
    private final SimShelf shelf = new SimShelf(this);
    private final SimUpgrade upgrade = new SimUpgrade(this);
    private final SimWatchdog watchdog = new SimWatchdog(this);
    private SimShortLease shortLease;
    private @Nullable Agent agent;
    private long steadySince;
    private boolean switchedOff;
    private boolean onRealStore;
    private OptionalLong clocksStoppedAt = OptionalLong.empty();
    private String lastRule = "";
    private Optional<String> asksPerson = Optional.empty();
    private long decidedAt = -1;
    private int failedPromotions;
    private int startedOnTimeline;
    private boolean startedInStandbyCluster;
    private Optional<Lasting> lasting = Optional.empty();

    /** As on tmpfs: it outlives the agent, and ends with the machine. */
    private final LeaseNotes leaseNotes =
            new LeaseNotes() {
                private List<Long> kept = List.of();

                @Override
                public List<Long> read() {
                    return kept;
                }

                @Override
                public void write(List<Long> leases) {
                    kept = leases;
                }
            };

    /** What the callbacks were told last. */
    private String toldRole = "";

    void told(String role) {
        toldRole = role;
    }

    String toldRole() {
        return toldRole;
    }

    private boolean inMaintenance;
    private long maintenanceEnded = Long.MIN_VALUE / 2;

    /** What all nodes of a world share. */
    record Parts(
            SimWorld world,
            SimNetwork network,
            SimEtcd etcd,
            Scenario scenario,
            Cluster cluster,
            Function<Situation, Decision> rules) {}

    SimNode(String name, Parts parts, Chance chance) {
        this.name = name;
        this.world = parts.world();
        this.parts = parts;
        double drift = parts.scenario().has(SimFaults.Kind.BEATS_LOST) ? 0.009 : 0.002;
        this.rate =
                new SimClock.Rate(
                        (long) chance.between(-1e15, 1e15),
                        1e9 * chance.between(1 - drift, 1 + drift));
        this.server = new SimServer(world, this);
        this.replication =
                new Replication(
                        world,
                        parts.network(),
                        chance.fork(),
                        server,
                        other -> parts.cluster().server(other));
        this.guard = new SimLeaseGuard(this);
        this.pgChance = chance.fork();
        this.storeChance = chance.fork();
        this.shortLease = new SimShortLease(this, storeChance.fork());
    }

    private final Chance pgChance;
    private final Chance storeChance;

    /** Owns what runs on the machine whoever started it. */
    static final class Machine implements SimWorld.Owner {
        private final List<SimWorld.Event> deferred = new ArrayList<>();
        private boolean frozen;
        private boolean down;

        @Override
        public boolean gone() {
            return down;
        }

        boolean down() {
            return down;
        }

        @Override
        public boolean frozen() {
            return frozen;
        }

        @Override
        public void defer(SimWorld.Event event) {
            deferred.add(event);
        }
    }

    /** One process of the agent. */
    final class Agent implements SimWorld.Owner {
        private final List<SimWorld.Event> deferred = new ArrayList<>();
        private boolean dead;
        private boolean hung;
        private boolean stopping;
        private @Nullable HaLoop loop;

        @Override
        public boolean gone() {
            return dead;
        }

        @Override
        public boolean frozen() {
            return hung || machine.frozen;
        }

        @Override
        public void defer(SimWorld.Event event) {
            deferred.add(event);
        }

        /** Runs and turns. */
        boolean works() {
            return !dead && !frozen();
        }
    }

    boolean onRealStore() {
        return onRealStore;
    }

    String name() {
        return name;
    }

    Machine machine() {
        return machine;
    }

    SimServer server() {
        return server;
    }

    SimShelf shelf() {
        return shelf;
    }

    SimUpgrade upgrade() {
        return upgrade;
    }

    SimCommits commits() {
        return commits;
    }

    Replication replication() {
        return replication;
    }

    SimLeaseGuard guard() {
        return guard;
    }

    SimShortLease shortLease() {
        return shortLease;
    }

    SimClock.Rate rate() {
        return rate;
    }

    Parts parts() {
        return parts;
    }

    SimWorld world() {
        return world;
    }

    @Nullable Agent agent() {
        return agent;
    }

    boolean agentWorks() {
        return agent != null && agent.works();
    }

    @Nullable HaLoop loop() {
        return agent == null || agent.dead ? null : agent.loop;
    }

    /** Since when nothing happened to machine and agent. */
    long steadySince() {
        return steadySince;
    }

    /** Whether the agent works, and has decided something since it began, or went on, to do so. */
    boolean looksAfterItself() {
        return agentWorks() && decidedAt >= steadySince;
    }

    /**
     * Whether the agent, when it last decided, knew of maintenance mode, or knew of no end of it.
     */
    boolean inMaintenance() {
        return inMaintenance;
    }

    /** Whether maintenance mode was on in the last answer of etcd, which may be outdated. */
    boolean readMaintenance() {
        HaLoop loop = loop();
        return loop != null && loop.settings().pause();
    }

    /** Whether the agent began its operation as a member of a standby cluster. */
    boolean startedInStandbyCluster() {
        return startedInStandbyCluster;
    }

    /** When the agent learnt that maintenance mode is over. */
    long maintenanceEnded() {
        return maintenanceEnded;
    }

    SimWatchdog watchdog() {
        return watchdog;
    }

    void promotionEnded(OperationResult result) {
        failedPromotions = result.done() ? 0 : failedPromotions + 1;
    }

    /** No member waits for one whose promotions failed twice in a row. */
    boolean failsToPromote() {
        return failedPromotions >= 2;
    }

    /** Whether the old upstream sent a new timeline after the look that began this operation. */
    boolean changedTimelineUnseen() {
        return startedOnTimeline != 0 && startedOnTimeline != server.branch().timeline();
    }

    /** The rule that decided last. */
    String lastRule() {
        return lastRule;
    }

    /** What it tells a person; empty if it needs none. */
    Optional<String> asksPerson() {
        return asksPerson.filter(_ -> agentWorks());
    }

    // ---- what can happen to it

    void startAgent() {
        startAgentOn(Optional.empty());
    }

    /**
     * @param realStore replaces the simulated etcd
     */
    void startAgentOn(Optional<ClusterStore> realStore) {
        onRealStore = realStore.isPresent();
        if (machine.down || switchedOff || agent != null && !agent.dead) {
            return;
        }
        steadySince = world.now();
        Agent fresh = new Agent();
        agent = fresh;
        server.forgetListeners();
        SimClock clock = new SimClock(world, fresh, rate);
        SimStore store = new SimStore(this, fresh, clock, storeChance.fork());
        HaLoop loop =
                new HaLoop(
                        new LoopParts(
                                "sim",
                                new SimConfig(parts.scenario(), name),
                                realStore.orElse(store),
                                new SimPostgres(this, fresh, pgChance.fork()),
                                new SimPeers(this, fresh, clock),
                                guardOf(clock),
                                clock,
                                s -> decide(s),
                                exit -> ended(fresh, exit.reason())));
        fresh.loop = loop;
        loop.keepLeases(leaseNotes);
        if (parts.scenario().rolls()) {
            loop.accompany(
                    new RollingRestarter(
                            loop,
                            clock,
                            store,
                            store::putProcedure,
                            () -> Future.succeededFuture(Optional.empty())));
        }
        if (parts.scenario().upgrades()) {
            loop.accompany(
                    new Upgrader(
                            upgrade::seen,
                            upgrade.jobs(new SimSteps(this, fresh, pgChance.fork())),
                            store::putProcedure,
                            new ClientHold() {
                                @Override
                                public Future<Void> keepHeld(String id) {
                                    return Future.succeededFuture();
                                }

                                @Override
                                public void release(String id) {}
                            },
                            () -> clock.execute(loop::wake)));
        }
        if (parts.scenario().restoresData()) {
            loop.accompany(
                    new Restorer(
                            new SimRestoreJobs(this, fresh, pgChance.fork()),
                            store::putRestore,
                            () -> clock.execute(loop::wake)));
        }
        world.trace(() -> name + " agent starts");
        world.after(0, fresh, loop::start);
    }

    /**
     * Only the short lease needs orders. {@link SimLeaseGuard} learns its deadline from the store.
     */
    private Guard guardOf(SimClock clock) {
        Guard process = parts.scenario().unfenced() || onRealStore ? Guard.NONE : shortLease;
        return watchdog.installed()
                ? new Guards(
                        process,
                        new Watchdog(
                                watchdog.settings(),
                                _ -> Optional.of(watchdog),
                                clock::nanos,
                                clock::schedule))
                : process;
    }

    private boolean reportsLeadership(long nowNanos) {
        HaLoop loop = loop();
        return loop != null && loop.snapshot().leadership().held(nowNanos);
    }

    private Decision decide(Situation s) {
        if (s.vacant() && s.peers().isPresent() && reportsLeadership(s.nowNanos())) {
            world.violate(name + " reported leadership while it asked about a free leader key");
        }
        Decision decision = parts.rules().apply(s);
        if (inMaintenance && !s.paused()) {
            maintenanceEnded = world.now();
        }
        inMaintenance = s.paused();
        lastRule = decision.rule();
        if (s.ongoing().isEmpty()) {
            startedOnTimeline = s.timeline();
            startedInStandbyCluster = s.settings().standbyCluster().isPresent();
        }
        if (decision.questions().isEmpty()) {
            asksPerson =
                    decision.severity() == Decision.Severity.NEEDS_OPERATOR
                            ? Optional.of(decision.reason())
                            : Optional.empty();
        }
        decidedAt = world.now();
        world.trace(() ->
                name
                        + " "
                        + decision.rule()
                        + ": "
                        + decision.reason()
                        + " ["
                        + s.server()
                                .answer()
                                .map(answer -> answer.getClass().getSimpleName())
                                .orElse("silent")
                        + " "
                        + s.server().postmaster()
                        + ", "
                        + s.leaseLeft().toMillis()
                        + " ms of lease]"
                        + (decision.actions().isEmpty() ? "" : " -> " + decision.actions()));
        return decision;
    }

    private void ended(Agent which, String reason) {
        world.trace(() -> name + " agent ends: " + reason);
        if (parts.scenario().has(SimFaults.Kind.NAMESAKE) && parts.cluster().node(name) == this) {
            world.violate("a copy never ends the original: " + name);
        }
        if (which.loop != null) {
            which.loop.endGuard();
        }
        kill(which);
        world.after(parts.scenario().supervisorPause(), this::startAgent);
    }

    /** Asks the agent to end cleanly. */
    void stopAgent() {
        if (agent != null && agent.loop != null && agent.works()) {
            world.trace(() -> name + " agent is asked to end");
            agent.stopping = true;
            agent.loop.requestShutdown();
        }
    }

    /** Ends the agent cleanly, and no supervisor starts it again. */
    void switchOff() {
        switchedOff = true;
        stopAgent();
    }

    void switchOn() {
        switchedOff = false;
        startAgent();
    }

    boolean stopping() {
        return agent != null && agent.stopping;
    }

    private void kill(Agent which) {
        if (!which.dead) {
            which.dead = true;
            toldRole = ""; // the next agent doesn't know what this one reported of a server that is
            // down
            steadySince = world.now();
            if (which.loop != null) {
                which.loop.stop();
            }
        }
    }

    void killAgent() {
        if (agent != null && !agent.dead) {
            world.trace(() -> name + " agent killed");
            kill(agent);
        }
    }

    /** The agent hangs; its server goes on. */
    void hangAgent() {
        if (agent != null && !agent.dead && !agent.hung) {
            world.trace(() -> name + " agent hangs");
            agent.hung = true;
            steadySince = world.now();
        }
    }

    void wakeAgent() {
        if (agent != null && agent.hung) {
            world.trace(() -> name + " agent goes on");
            agent.hung = false;
            steadySince = world.now();
            releaseAgent(agent);
        }
    }

    private void releaseAgent(Agent which) {
        if (!which.dead && !which.frozen()) {
            List<SimWorld.Event> waiting = List.copyOf(which.deferred);
            which.deferred.clear();
            world.release(waiting);
        }
    }

    void freeze() {
        if (!machine.frozen && !machine.down) {
            world.trace(() -> name + " machine freezes");
            machine.frozen = true;
            steadySince = world.now();
        }
    }

    void freezeWithClocks() {
        if (!machine.frozen && !machine.down) {
            freeze();
            clocksStoppedAt = OptionalLong.of(world.now());
        }
    }

    /** The guard looks first, before anything that waited. */
    void thaw() {
        if (!machine.frozen) {
            return;
        }
        world.trace(() -> name + " machine goes on");
        clocksStoppedAt.ifPresent(since -> rate.stoodStill(world.now() - since));
        clocksStoppedAt = OptionalLong.empty();
        machine.frozen = false;
        steadySince = world.now();
        guard.look();
        shortLease.holdIfDue();
        List<SimWorld.Event> waiting = List.copyOf(machine.deferred);
        machine.deferred.clear();
        world.release(waiting);
        if (agent != null) {
            releaseAgent(agent);
        }
    }

    void crash() {
        if (machine.down) {
            return;
        }
        world.trace(() -> name + " machine crashes");
        clocksStoppedAt = OptionalLong.empty();
        machine.frozen = false;
        machine.deferred.clear();
        if (agent != null) {
            kill(agent);
        }
        server.forgetListeners();
        server.gone();
        watchdog.off();
        toldRole = "";
        leaseNotes.write(List.of());
        shortLease.lose();
        shortLease = new SimShortLease(this, storeChance.fork());
        machine.down = true;
        steadySince = world.now();
    }

    /** The fault that never heals here. */
    Optional<Lasting> lasting() {
        return lasting;
    }

    boolean has(Lasting fault) {
        return lasting.orElse(null) == fault;
    }

    void lasts(Lasting fault) {
        world.trace(() -> name + " from now on: " + fault);
        lasting = Optional.of(fault);
        switch (fault) {
            case MACHINE_LOST -> crash();
            case SERVER_HANGS -> server.hang();
            case PROMOTIONS_FAIL -> {}
        }
    }

    void boot() {
        if (machine.down && !has(Lasting.MACHINE_LOST)) {
            world.trace(() -> name + " machine boots");
            machine.down = false;
            steadySince = world.now();
            startAgent();
        }
    }
}
