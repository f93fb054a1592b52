package io.kumki.agent.chaos;

import io.kumki.dcs.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The faults of {@link FaultTable}. Each hits a complete cluster. */
enum TableFault {
    PRIMARY_DIES("the primary's machine dies"),
    STANDBY_DIES("the synchronous standby's machine dies"),
    NO_STANDBY("the primary reaches etcd, but no standby"),
    CUT_OFF("the primary reaches only its clients"),
    OTHER_AHEAD("the primary dies, and the other standby is slightly ahead; strict mode"),
    DISK_HANGS("the primary's disk hangs"),
    DISK_FULL("the primary's disk is full"),
    READ_ONLY("the primary's disk turns read-only"),
    NO_SESSIONS("the primary can't start new sessions"),
    LOG_HANGS("only the volume of the agent's log hangs"),
    REBOOT("the leader reboots cleanly");

    /** How long systemd waits for the last processes. */
    private static final Duration SHUTDOWN_LIMIT = Duration.ofSeconds(90);

    final String title;

    TableFault(String title) {
        this.title = title;
    }

    /** The members' roles before the fault. */
    record Cast(ChaosCluster cluster, ChaosNode primary, ChaosNode synchronous, ChaosNode other) {

        static Cast of(ChaosCluster cluster) {
            ChaosNode primary = cluster.awaitComplete();
            ChaosNode synchronous = cluster.successor(primary);
            return new Cast(
                    cluster,
                    primary,
                    synchronous,
                    cluster.others(primary).stream()
                            .filter(node -> node != synchronous)
                            .findFirst()
                            .orElseThrow());
        }

        List<ChaosNode> primaryFirst() {
            return List.of(primary, synchronous, other);
        }
    }

    /** The machine that dies, and so gets etcd's leader first. */
    Optional<ChaosNode> dying(Cast cast) {
        return switch (this) {
            case PRIMARY_DIES, OTHER_AHEAD, CUT_OFF -> Optional.of(cast.primary());
            case STANDBY_DIES -> Optional.of(cast.synchronous());
            case NO_STANDBY, DISK_HANGS, DISK_FULL, READ_ONLY, NO_SESSIONS, LOG_HANGS, REBOOT ->
                    Optional.empty();
        };
    }

    /** How long the fault is watched even if writes go on. A blocked loop would lose its lease. */
    Duration shortestWatch() {
        return Duration.ofSeconds(this == LOG_HANGS ? 30 : 3);
    }

    /** Returns what undoes the fault. Agents and etcd are started again afterwards. */
    Runnable inject(Cast cast) {
        Hosts hosts = cast.cluster().hosts;
        ChaosNode primary = cast.primary();
        List<String> standbys = List.of(cast.synchronous().name, cast.other().name);
        return switch (this) {
            case PRIMARY_DIES -> kill(hosts, primary);
            case STANDBY_DIES -> kill(hosts, cast.synchronous());
            case NO_STANDBY -> hosts.cutAllButEtcd(primary.name, standbys);
            case CUT_OFF -> {
                hosts.cut(primary.name, standbys, Hosts.Direction.BOTH);
                yield () -> hosts.heal(primary.name, standbys, Hosts.Direction.BOTH);
            }
            case OTHER_AHEAD -> killAfterLastWal(hosts, cast);
            case DISK_HANGS -> primary.dataVolume().freeze();
            case DISK_FULL -> primary.dataVolume().fill();
            case READ_ONLY -> {
                primary.dataVolume().turnReadOnly();
                yield () -> {
                    hosts.powerOff(primary.name);
                    primary.dataVolume().remount();
                };
            }
            case NO_SESSIONS -> forbidForks(primary);
            case LOG_HANGS -> {
                Runnable thaw = primary.logVolume().freeze();
                // a reload gives the leader something to log
                cast.other()
                        .configure(
                                "\"postgresql\": {\"parameters\": {\"work_mem\": "
                                        + (4_096 + System.nanoTime() % 4_096)
                                        + "}}");
                yield thaw;
            }
            case REBOOT -> reboot(hosts, primary);
        };
    }

    private static Runnable kill(Hosts hosts, ChaosNode node) {
        hosts.unplug(node.name);
        hosts.powerOff(node.name);
        return () -> hosts.plug(node.name);
    }

    private static Runnable forbidForks(ChaosNode node) {
        long postmaster = node.postmaster().orElseThrow();
        String pid = "--pid=" + postmaster;
        String before =
                Hosts.asPostgres("prlimit", pid, "--nproc", "--noheadings", "--output=SOFT")
                        .strip();
        Hosts.asPostgres("prlimit", pid, "--nproc=1:");
        return () -> {
            if (node.postmaster().equals(Optional.of(postmaster))) {
                Hosts.asPostgres("prlimit", pid, "--nproc=" + before + ":");
            }
        };
    }

    /** The last WAL reaches only the standby that isn't synchronous. */
    private static Runnable killAfterLastWal(Hosts hosts, Cast cast) {
        List<String> primary = List.of(cast.primary().name);
        hosts.cut(cast.synchronous().name, primary, Hosts.Direction.IN);
        ChaosCluster.pause(Duration.ofMillis(100));
        Runnable plug = kill(hosts, cast.primary());
        return () -> {
            hosts.heal(cast.synchronous().name, primary, Hosts.Direction.IN);
            plug.run();
        };
    }

    /** As systemd does: it stops the agent, and then sends SIGTERM to all that is left. */
    private static Runnable reboot(Hosts hosts, ChaosNode node) {
        Hosts.signal("TERM", node.agent().orElseThrow().pid());
        ChaosCluster.require("the end of the agent", SHUTDOWN_LIMIT, () -> !node.agentLives());
        hosts.processes(node.name, "etcd").forEach(pid -> Hosts.signal("KILL", pid));
        hosts.processes(node.name).forEach(pid -> Hosts.signal("TERM", pid));
        ChaosCluster.require(
                "a shutdown that doesn't wait",
                TimeLimit.scaled(Duration.ofSeconds(5)),
                () -> hosts.processes(node.name).isEmpty());
        return kill(hosts, node);
    }
}
