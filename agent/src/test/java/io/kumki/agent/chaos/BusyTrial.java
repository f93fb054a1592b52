package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;

/** One event in a busy cluster, once. */
final class BusyTrial {

    private static final Duration LIMIT = Duration.ofMinutes(6);
    private static final Duration COMPLETION_LIMIT = Duration.ofSeconds(45);
    private static final Duration REJOIN_LIMIT = Duration.ofSeconds(150);
    private static final long MB = 1 << 20;

    /** How long the key {@code sync} is watched after the first write. */
    private static final Duration SHORTEST_WATCH = Duration.ofSeconds(5);

    /**
     * @param unprotected from the first write until the key {@code sync} has a standby for good
     * @param rejoined from the boot, or else from the first write, until all standbys stream
     * @param missing segments that the successor has and the archive lacks
     * @param staleAnswers counted only if the primary is cut off
     * @param estimate what the primary had announced, in seconds
     * @param walRate of the bulk load, in MB/s
     * @param archiveRate meanwhile
     * @param commits for {@link CommitChart}; empty unless it is drawn from this trial
     */
    record Sample(
            Duration withoutWrites,
            Duration unprotected,
            Duration rejoined,
            long missing,
            long lostRows,
            OptionalInt staleAnswers,
            OptionalDouble estimate,
            double walRate,
            double archiveRate,
            List<Integer> commits) {}

    /** A restore takes the cores, so it can't share a trial with the chart. */
    enum Extra {
        NOTHING,
        /** Counts the commits around the event. */
        CHART,
        /** Restores the moment before the event. */
        RESTORE
    }

    private record Progress(long nanos, long walBytes, long archivedBytes) {
        static Progress of(ChaosNode primary) {
            return new Progress(
                    System.nanoTime(),
                    number(primary, "SELECT pg_current_wal_lsn() - '0/0'"),
                    number(primary, "SELECT archived_count FROM pg_stat_archiver") * 16 * MB);
        }

        double perSecond(long bytes, Progress before) {
            return (double) bytes / MB / ((nanos - before.nanos) / 1e9);
        }
    }

    private final BusyFault fault;
    private final TableFault.Cast cast;
    private final ChaosCluster cluster;
    private final Options options;
    private final BusyRepository repository;
    private volatile long lastUnprotectedNanos = System.nanoTime();
    private volatile boolean watching = true;

    BusyTrial(BusyFault fault, TableFault.Cast cast, Options options) {
        this.fault = fault;
        this.cast = cast;
        this.cluster = cast.cluster();
        this.options = options;
        this.repository = BusyRepository.of(options);
    }

    /**
     * @param extra what this trial does besides its figures
     */
    Sample run(Extra extra) throws SQLException, IOException {
        ChaosNode primary = cast.primary();
        Process brake = fault == BusyFault.DIES_WITH_SLOW_STANDBY ? slowReplay() : null;
        try (ChaosHaproxy haproxy = new ChaosHaproxy(cast.primaryFirst());
                BusyLoad load = new BusyLoad(haproxy, options.home());
                Readers readers =
                        new Readers(fault == BusyFault.CUT_OFF ? cluster.nodes : List.of())) {
            Client probe = Client.jdbc(haproxy.jdbcUrl(ChaosHaproxy.FIRST));
            Runnable hurry = fault.isPlanned() ? repository.slowDown() : () -> {};
            Progress before = Progress.of(primary);
            load.beginBulk();
            long walBytes = options.busy().orElseThrow().walMegabytes() * MB;
            ChaosCluster.require(
                    "enough WAL since the checkpoint", LIMIT, () -> sinceCheckpoint() > walBytes);
            Progress after = Progress.of(primary);
            if (fault != BusyFault.DIES_IN_BULK_LOAD) {
                load.endBulk();
                ChaosCluster.pause(Duration.ofSeconds(1));
            }
            OptionalDouble estimate = estimate();
            Optional<Runnable> restore =
                    extra == Extra.RESTORE ? Optional.of(markMoment()) : Optional.empty();

            long beganNanos = System.nanoTime();
            Instant chartBegins = Instant.now().minusSeconds(CommitChart.SECONDS_BEFORE);
            long session = probe.commits().getLast().session();
            watchProtection();
            Runnable undo = fault.inject(cast);
            long resumedNanos = awaitWrites(probe, session);
            load.endBulk();
            hurry.run();
            Optional.ofNullable(brake).ifPresent(Process::destroy);
            long missing = 0;
            long bootNanos = resumedNanos;
            if (fault.losesMachine()) {
                missing = missingWithoutOldPrimary();
                restore.ifPresent(Runnable::run);
                undo.run();
                bootNanos = System.nanoTime();
                cluster.etcd.forEach(ChaosEtcd::start);
                cluster.nodes.forEach(ChaosNode::start);
            }
            Duration rejoined = awaitRejoin(bootNanos);
            ChaosCluster.require(
                    "lasting protection",
                    LIMIT,
                    () ->
                            System.nanoTime() - Math.max(lastUnprotectedNanos, resumedNanos)
                                    > SHORTEST_WATCH.toNanos());
            watching = false;
            List<Integer> commits =
                    extra == Extra.CHART
                            ? load.commitsPerSecond(
                                    chartBegins,
                                    CommitChart.SECONDS_BEFORE + CommitChart.SECONDS_AFTER)
                            : List.of();
            probe.stop();
            long endNanos = System.nanoTime();
            Set<Long> rows = ChaosCluster.table(cluster.awaitComplete()).rows().keySet();
            return new Sample(
                    TableTrial.longestGap(List.of(probe), beganNanos, endNanos).length(),
                    Duration.ofNanos(Math.max(0, lastUnprotectedNanos - resumedNanos)),
                    rejoined,
                    missing,
                    probe.commits().stream().filter(one -> !rows.contains(one.id())).count(),
                    readers.countStale(),
                    estimate,
                    after.perSecond(after.walBytes() - before.walBytes(), before),
                    after.perSecond(after.archivedBytes() - before.archivedBytes(), before),
                    commits);
        } finally {
            watching = false;
            Optional.ofNullable(brake).ifPresent(Process::destroy);
        }
    }

    /** The standby's replay gets a twentieth of the time, until the process is destroyed. */
    private Process slowReplay() throws IOException {
        long startup =
                cluster.hosts.processes(cast.synchronous().name, "postgres").stream()
                        .filter(pid -> Hosts.read(pid, "cmdline").contains(" startup "))
                        .findFirst()
                        .orElseThrow();
        return new ProcessBuilder(
                        "sh",
                        "-c",
                        "trap 'kill -CONT $0; exit' TERM; while kill -STOP $0; do sleep 0.19; kill -CONT $0; sleep 0.01; done",
                        Long.toString(startup))
                .start();
    }

    private long sinceCheckpoint() {
        return number(
                cast.primary(),
                "SELECT pg_current_wal_lsn() - redo_lsn FROM pg_control_checkpoint()");
    }

    private OptionalDouble estimate() {
        if (fault.isPlanned()) {
            return OptionalDouble.empty();
        }
        String event = fault.losesMachine() ? "failover" : "crash";
        JsonNode seconds =
                ChaosEtcd.parse(cast.primary().body("/patroni?fresh=true"))
                        .at("/estimated_seconds/" + event);
        return seconds.isNumber() ? OptionalDouble.of(seconds.asDouble()) : OptionalDouble.empty();
    }

    /** Writes a row before and after a moment, and returns what restores that moment. */
    private Runnable markMoment() throws SQLException {
        ChaosNode primary = cast.primary();
        ChaosCluster.execute(primary, "CREATE TABLE moment AS SELECT 'before' AS mark");
        String time = ChaosCluster.query(primary, "SELECT clock_timestamp()");
        ChaosCluster.execute(primary, "INSERT INTO moment VALUES ('after')");
        return () -> {
            ChaosNode successor = cluster.leader().orElseThrow();
            String last = text(successor, "SELECT pg_walfile_name(pg_switch_wal())");
            awaitArchiver(successor);
            String found = repository.restoreAndAsk(successor, time, "TABLE moment");
            if (!found.equals("before")) {
                throw new IllegalStateException("the restore of " + time + " shows: " + found);
            }
            System.out.printf("the moment before the failover is restored, up to %s%n", last);
        };
    }

    /** Every event ends the probe's session. Returns when a later one first committed. */
    private static long awaitWrites(Client probe, long session) {
        ChaosCluster.require(
                "writes after the event",
                LIMIT,
                () -> probe.commits().getLast().session() > session);
        return probe.commits().stream()
                .filter(commit -> commit.session() > session)
                .findFirst()
                .orElseThrow()
                .answeredNanos();
    }

    private void watchProtection() {
        LeaderKey keys = new LeaderKey(cluster);
        ChaosEtcd survivor = cluster.etcd.get(cluster.nodes.indexOf(cast.other()));
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    for (; watching; ChaosCluster.pause(Duration.ofMillis(50))) {
                        if (keys.lacksSuccessor(survivor)) {
                            lastUnprotectedNanos = System.nanoTime();
                        }
                    }
                });
    }

    /** The old primary would archive its backlog, so this is counted before its boot. */
    private long missingWithoutOldPrimary() throws SQLException {
        ChaosCluster.pause(SHORTEST_WATCH);
        ChaosNode successor = cluster.leader().orElseThrow();
        awaitArchiver(successor);
        Set<String> missing = repository.lacks(successor);
        ChaosCluster.await(
                COMPLETION_LIMIT,
                () -> {
                    missing.removeAll(repository.archived());
                    return missing.isEmpty();
                });
        return missing.size();
    }

    static void awaitArchiver(ChaosNode primary) {
        ChaosCluster.require(
                "an archive without a backlog", LIMIT, () -> BusyRepository.waiting(primary) == 0);
    }

    /** Patroni doesn't end the sessions that outlive their postmaster, so it may need a reboot. */
    private Duration awaitRejoin(long bootNanos) {
        boolean rejoins = ChaosCluster.await(REJOIN_LIMIT, this::allStream);
        Duration time = Duration.ofNanos(System.nanoTime() - bootNanos);
        if (!rejoins && cast.primary().runsPatroni()) {
            System.out.println(cast.primary().name + " doesn't rejoin, and is rebooted");
            cluster.hosts.powerOff(cast.primary().name);
            cluster.etcd.forEach(ChaosEtcd::start);
            cluster.nodes.forEach(ChaosNode::start);
        }
        ChaosCluster.require("streaming standbys", LIMIT, this::allStream);
        return time;
    }

    private boolean allStream() {
        return cluster.leader()
                .filter(leader ->
                        ChaosEtcd.parse(leader.body("/patroni?fresh=true"))
                                .path("replication")
                                .findValuesAsText("state")
                                .equals(Collections.nCopies(cluster.nodes.size() - 1, "streaming")))
                .isPresent();
    }

    private static long number(ChaosNode node, String sql) {
        return Long.parseLong(text(node, sql));
    }

    private static String text(ChaosNode node, String sql) {
        try {
            return ChaosCluster.query(node, sql);
        } catch (SQLException e) {
            throw new IllegalStateException(node.name + " didn't answer " + sql, e);
        }
    }
}
