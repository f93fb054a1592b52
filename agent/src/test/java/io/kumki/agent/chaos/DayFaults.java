package io.kumki.agent.chaos;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Brings a {@link DayEvent} about, and ends it. */
final class DayFaults {

    private static final Duration BLIP = Duration.ofMillis(1_500);

    /** A host without a member or etcd. */
    private static final String STRANGER = "e2";

    private final Options options;
    private final TableFault.Cast cast;
    private final ChaosCluster cluster;
    private final Hosts hosts;
    private final ChaosNode primary;

    DayFaults(Options options, TableFault.Cast cast) {
        this.options = options;
        this.cast = cast;
        this.cluster = cast.cluster();
        this.hosts = cluster.hosts;
        this.primary = cast.primary();
    }

    /** Returns when the event is over, and everything that it ended has been started again. */
    void run(DayEvent event) throws SQLException, IOException {
        int percent = options.day().orElseThrow().percent();
        Duration length = event.length(percent);
        switch (event) {
            case UPGRADE -> upgrade();
            case AGENT_KILLED -> killAgent(primary);
            case AGENT_HANGS -> during(length, () -> freezeAgent(primary));
            case STANDBYS_AGENT_KILLED -> killAgent(cast.synchronous());
            case STANDBYS_AGENT_HANGS -> during(length, () -> freezeAgent(cast.synchronous()));
            case ETCD_LEADER_LOST ->
                    loseEtcd(
                            List.of(
                                    cluster.etcd.stream()
                                            .filter(ChaosEtcd::leads)
                                            .findFirst()
                                            .orElseThrow()),
                            length);
            case ETCD_LOST -> loseEtcd(cluster.etcd, length);
            case LINK_BREAKS ->
                    during(
                            length,
                            () -> hosts.cutOff(primary.name, List.of(cast.synchronous().name)));
            case STANDBYS_LOST -> during(length, this::loseStandbys);
            case PAUSES -> blips(event.size(percent), () -> hosts.pause(primary.name));
            case BLACKOUTS -> blips(event.size(percent), () -> hosts.blackOut(primary.name));
            case NETWORK_BLACKOUT -> during(length, hosts::blackOutAll);
            case FLOOD -> flood(length);
            case COMPUTING -> {
                DayLoads.isolateCores(hosts, primary);
                DayLoads.compute(primary, length);
            }
            case BURST -> {
                DayLoads.isolateCores(hosts, primary);
                DayLoads.burst(primary, length);
            }
            case OVERLOAD -> DayLoads.overload(hosts, options.home(), length);
            case SLOW_DISK -> DayLoads.slowDisk(primary);
            case CRASH -> crash();
        }
    }

    /** The time counts from before the fault, because bringing it about takes a moment. */
    private static void during(Duration length, Supplier<Runnable> fault) {
        long endNanos = System.nanoTime() + length.toNanos();
        Runnable heal = fault.get();
        ChaosCluster.pause(Duration.ofNanos(endNanos - System.nanoTime()));
        heal.run();
    }

    /** The gaps vary, so that the faults meet the agents' and guards' timers in each phase. */
    private void blips(int count, Supplier<Runnable> fault) {
        Random random = new Random(options.seed());
        for (int i = 0; i < count; i++) {
            during(BLIP, fault);
            ChaosCluster.pause(Duration.ofMillis(random.nextInt(2_000, 4_000)));
        }
    }

    /** These are the steps of docs/tasks/operate.md. */
    private void upgrade() {
        kumkictl("pause", "--wait");
        for (ChaosNode node : cluster.nodes) {
            node.distribution = options.distribution();
            restartAgent(node, "TERM");
            kumkictl("wait", "--members", "3");
        }
        kumkictl("resume", "--wait");
    }

    private void kumkictl(String... arguments) {
        Stream<String> program =
                Stream.of(
                        "env",
                        "-C",
                        options.home().toString(),
                        options.distribution() + "/bin/kumkictl",
                        "-c",
                        primary.directory + "/node.yml");
        Hosts.asPostgres(Stream.concat(program, Stream.of(arguments)).toArray(String[]::new));
    }

    private static void killAgent(ChaosNode node) {
        restartAgent(node, "KILL");
    }

    /** As {@code systemctl restart}, it returns when the new agent is ready. */
    private static void restartAgent(ChaosNode node, String signal) {
        Duration limit = Duration.ofSeconds(60);
        Hosts.signal(signal, node.agent().orElseThrow().pid());
        ChaosCluster.require("the end of the agent", limit, () -> !node.agentLives());
        node.start();
        ChaosCluster.require("the new agent", limit, () -> !node.body("/patroni").isEmpty());
    }

    private Runnable freezeAgent(ChaosNode node) {
        return hosts.freezer.freeze(() -> List.of(node.agent().orElseThrow().pid()));
    }

    /** The members are silent for half of the time, and then refuse connections. */
    private void loseEtcd(List<ChaosEtcd> members, Duration length) {
        List<Long> pids = members.stream().map(member -> member.pid().orElseThrow()).toList();
        Runnable thaw = hosts.freezer.freeze(() -> pids);
        ChaosCluster.pause(length.dividedBy(2));
        pids.forEach(pid -> Hosts.signal("KILL", pid));
        thaw.run();
        ChaosCluster.pause(length.dividedBy(2));
        members.forEach(ChaosEtcd::start);
    }

    /** Only etcd's members survive on their hosts, and no packet tells the primary. */
    private Runnable loseStandbys() {
        List<ChaosNode> standbys = cluster.others(primary);
        List<Long> etcd = cluster.etcd.stream().map(member -> member.pid().orElseThrow()).toList();
        Supplier<List<Long>> doomed =
                () ->
                        standbys.stream()
                                .flatMap(node -> hosts.processes(node.name).stream())
                                .filter(pid -> !etcd.contains(pid))
                                .toList();
        Runnable thaw = hosts.freezer.freeze(doomed);
        Runnable heal =
                hosts.cutAllButEtcd(
                        primary.name, standbys.stream().map(node -> node.name).toList());
        doomed.get().forEach(pid -> Hosts.signal("KILL", pid));
        thaw.run();
        return () -> {
            heal.run();
            standbys.forEach(ChaosNode::start);
        };
    }

    private void flood(Duration length) {
        String program = options.home().resolve("flood-guards").toString();
        Hosts.compile("flood-guards", program);
        System.out.print(
                Hosts.run(
                        program,
                        hosts.namespace(primary.name),
                        hosts.namespace(STRANGER),
                        Long.toString(length.toSeconds())));
    }

    private void crash() {
        long postmaster = primary.postmaster().orElseThrow();
        Hosts.signal("KILL", postmaster);
        ChaosCluster.require(
                "another server",
                Duration.ofSeconds(60),
                () -> primary.postmaster().filter(pid -> pid != postmaster).isPresent());
    }
}
