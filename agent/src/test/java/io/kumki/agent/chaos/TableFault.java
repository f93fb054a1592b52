package io.kumki.agent.chaos;

import io.kumki.dcs.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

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
    REBOOT("the leader reboots cleanly"),
    LEADERS_ZONE("three zones: the leader's dies", ChaosLayout.THREE_ZONES),
    STANDBYS_ZONE("three zones: the synchronous standby's dies", ChaosLayout.THREE_ZONES),
    THIRD_ZONE("three zones: the third dies", ChaosLayout.THREE_ZONES),
    LEADERS_CENTRE("two servers and a witness: the leader's site dies", ChaosLayout.TWO_SERVERS),
    CENTRE_CUT_OFF(
            "two servers and a witness: the leader reaches only its clients",
            ChaosLayout.TWO_SERVERS),
    STANDBYS_CENTRE("two servers and a witness: the standby's site dies", ChaosLayout.TWO_SERVERS),
    WITNESS("two servers and a witness: the witness dies", ChaosLayout.TWO_SERVERS),
    REPOSITORY(
            "two servers and a witness: the leader's site dies with the backups' repository",
            ChaosLayout.TWO_SERVERS),
    LINK_RETURNS(
            "two servers and a witness: the link between the sites returns after 30 to 50 s",
            ChaosLayout.TWO_SERVERS),
    CENTRE_OF_TWO(
            "three servers and a witness: the site of the leader, a standby and the repository dies",
            ChaosLayout.TWO_AND_ONE);

    /** How long systemd waits for the last processes. */
    private static final Duration SHUTDOWN_LIMIT = Duration.ofSeconds(90);

    final String title;
    final ChaosLayout layout;

    TableFault(String title) {
        this(title, ChaosLayout.NO_SITES);
    }

    TableFault(String title, ChaosLayout layout) {
        this.title = title;
        this.layout = layout;
    }

    /**
     * Patroni ignores sites, has no limit for the archive, and keeps its standby in a short split.
     */
    boolean appliesToPatroni() {
        return layout != ChaosLayout.TWO_AND_ONE && this != REPOSITORY && this != LINK_RETURNS;
    }

    boolean hitsSite() {
        return layout.hasSites();
    }

    /** Whether the primary may be replaced while its clients still reach it. */
    boolean needsFence() {
        return this == NO_STANDBY || this == CUT_OFF || this == CENTRE_CUT_OFF;
    }

    /**
     * The members' roles before the fault. Of two members, the other one is the synchronous one.
     */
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
                            .orElse(synchronous));
        }

        List<ChaosNode> primaryFirst() {
            return Stream.of(primary, synchronous, other).distinct().toList();
        }
    }

    /** A member that outlives the fault, and is the primary only if no other one does. */
    ChaosNode survivor(Cast cast) {
        if (this == LINK_RETURNS) {
            return cast.primary();
        }
        List<String> dying = hitsSite() ? layout.beside(dying(cast).orElseThrow()) : List.of();
        return cast.primaryFirst().reversed().stream()
                .filter(node -> !dying.contains(node.name))
                .findFirst()
                .orElseThrow();
    }

    /** The host that dies, and so gets etcd's leader first. In a split, the witness gets it. */
    Optional<String> dying(Cast cast) {
        return switch (this) {
            case PRIMARY_DIES,
                    OTHER_AHEAD,
                    CUT_OFF,
                    LEADERS_ZONE,
                    LEADERS_CENTRE,
                    CENTRE_CUT_OFF,
                    REPOSITORY,
                    CENTRE_OF_TWO ->
                    Optional.of(cast.primary().name);
            case STANDBY_DIES, STANDBYS_ZONE, STANDBYS_CENTRE ->
                    Optional.of(cast.synchronous().name);
            case THIRD_ZONE -> Optional.of(cast.other().name);
            case WITNESS, LINK_RETURNS -> Optional.of(ChaosLayout.WITNESS);
            case NO_STANDBY, DISK_HANGS, DISK_FULL, READ_ONLY, NO_SESSIONS, LOG_HANGS, REBOOT ->
                    Optional.empty();
        };
    }

    /** How long the fault is watched even if writes go on. A blocked loop would lose its lease. */
    Duration shortestWatch() {
        // a primary that goes on must also find another etcd server
        return Duration.ofSeconds(
                switch (this) {
                    case LOG_HANGS -> 30;
                    case THIRD_ZONE, WITNESS -> 10;
                    default -> 3;
                });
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
            case CUT_OFF, CENTRE_CUT_OFF -> cast.cluster().leaveOnlyClients(primary);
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
            case LEADERS_ZONE,
                    STANDBYS_ZONE,
                    THIRD_ZONE,
                    LEADERS_CENTRE,
                    STANDBYS_CENTRE,
                    WITNESS ->
                    cast.cluster().sites.kill(dying(cast).orElseThrow());
            case REPOSITORY, CENTRE_OF_TWO -> cast.cluster().sites.killWithArchive(primary.name);
            case LINK_RETURNS -> {
                // a pause would begin when the standby becomes synchronous again
                cast.cluster().awaitComplete();
                yield () -> {};
            }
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
