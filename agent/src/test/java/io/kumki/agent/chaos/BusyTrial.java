package io.kumki.agent.chaos;

import static io.kumki.agent.chaos.BusyData.LIMIT;
import static io.kumki.agent.chaos.BusyData.MB;
import static io.kumki.agent.chaos.BusyData.SEGMENT_BYTES;
import static io.kumki.agent.chaos.BusyData.ask;
import static io.kumki.agent.chaos.BusyData.number;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One event in a busy cluster, once. No figure waits for another, so each is timed by itself. */
final class BusyTrial {

    private static final long LITTLE_WAL_BYTES = 100 * MB;
    private static final long BACKLOG_BYTES = 7 * SEGMENT_BYTES;

    private static final String SINCE_CHECKPOINT =
            "pg_current_wal_lsn() - redo_lsn FROM pg_control_checkpoint()";

    /** How long clients read before the machine dies, after the standbys' caches were emptied. */
    private static final Duration READING = Duration.ofSeconds(150);

    private static final int SECONDS_COMPARED = 10;

    /** From the first write until a lost machine returns. */
    private static final Duration DOWNTIME = Duration.ofSeconds(15);

    /** How long the cluster must stay protected and whole before the trial ends. */
    private static final Duration LASTING = Duration.ofSeconds(2);

    /** Patroni's member counts as stuck if none of these programs has run for that long. */
    private static final Pattern REPAIRS =
            Pattern.compile("pg_rewind|pg_basebackup|pgbackrest|--single| startup ");

    private static final Duration STUCK = Duration.ofSeconds(90);

    /** What a trial does besides its figures. */
    enum Extra {
        NOTHING,
        /** Counts the commits around the event. */
        CHART,
        /** Restores the moment before the event. */
        RESTORE
    }

    private final BusyFault fault;
    private final TableFault.Cast cast;
    private final ChaosCluster cluster;
    private final Options options;
    private final BusyRepository repository;
    private final Map<BusyFigure, Double> figures = new EnumMap<>(BusyFigure.class);
    private final Map<ChaosNode, BusyWatch> watches = new LinkedHashMap<>();
    private List<Integer> chart = List.of();

    BusyTrial(BusyFault fault, TableFault.Cast cast, Options options) {
        this.fault = fault;
        this.cast = cast;
        this.cluster = cast.cluster();
        this.options = options;
        this.repository = BusyRepository.of(options);
    }

    /** The commits of each second, after a run with {@link Extra#CHART}. */
    List<Integer> chart() {
        return chart;
    }

    /** Fails if the members' data is damaged or differs afterwards. */
    Map<BusyFigure, Double> run(Extra extra) throws SQLException, IOException {
        String label = backupLabel(cast.primary());
        String othersLabel = backupLabel(cast.other());
        Process brake = fault == BusyFault.DIES_WITH_SLOW_STANDBY ? slowReplay() : null;
        Runnable restore;
        Client probe;
        try (ChaosHaproxy haproxy = new ChaosHaproxy(cast.primaryFirst());
                BusyLoad load = new BusyLoad(haproxy, options, mix());
                Readers readers =
                        new Readers(fault == BusyFault.CUT_OFF ? cluster.nodes : List.of())) {
            probe = Client.jdbc(haproxy.jdbcUrl(ChaosHaproxy.FIRST));
            try {
                long firstSegment = position(cast.primary()) / SEGMENT_BYTES;
                Runnable hurry = prepare(load);
                restore = extra == Extra.RESTORE ? markMoment() : () -> {};
                Instant began = Instant.now();
                measure(
                        load,
                        probe,
                        firstSegment,
                        () -> {
                            hurry.run();
                            Optional.ofNullable(brake).ifPresent(Process::destroy);
                        });
                if (extra == Extra.CHART) {
                    chart =
                            load.commitsPerSecond(
                                    began.minusSeconds(CommitChart.SECONDS_BEFORE),
                                    CommitChart.SECONDS_BEFORE + CommitChart.SECONDS_AFTER);
                }
                readers.countStale().ifPresent(stale -> put(BusyFigure.STALE_ANSWERS, stale));
            } finally {
                probe.stop();
            }
        } finally {
            watches.values().forEach(BusyWatch::close);
            Optional.ofNullable(brake).ifPresent(Process::destroy);
        }
        check(probe, label, othersLabel);
        restore.run();
        return figures;
    }

    private BusyLoad.Mix mix() {
        return fault == BusyFault.DIES_WITH_COLD_STANDBYS
                ? BusyLoad.Mix.READS_AT_FULL_SPEED
                : BusyLoad.Mix.WRITES_AT_FIXED_RATE;
    }

    /** Runs the load up to the fault. Returns what gives the archive its usual speed again. */
    private Runnable prepare(BusyLoad load) {
        ChaosNode primary = cast.primary();
        put(BusyFigure.DATA, number(primary, "SELECT pg_database_size('postgres')") / MB);
        Runnable hurry = fault.isPlanned() ? repository.slowDown() : () -> {};
        if (mix() == BusyLoad.Mix.READS_AT_FULL_SPEED) {
            // the watch takes CPU time, so it must also run in the seconds that are compared
            watch(primary);
            cluster.others(primary).forEach(this::watch);
            ChaosCluster.pause(READING);
        } else {
            long wanted = options.busy().orElseThrow().walMegabytes() * MB;
            long bytes = fault.hasLittleWal() ? Math.min(wanted, LITTLE_WAL_BYTES) : wanted;
            long from = position(primary);
            long beganNanos = System.nanoTime();
            load.beginBulk();
            if (fault == BusyFault.DIES) {
                awaitWal(bytes - BACKLOG_BYTES);
                hurry = repository.stall();
            }
            awaitWal(bytes);
            put(
                    BusyFigure.WAL_RATE,
                    (position(primary) - from) / seconds(beganNanos, System.nanoTime()) / MB);
            cluster.nodes.stream()
                    .filter(node -> node != primary || !fault.losesMachine())
                    .forEach(this::watch);
            if (fault != BusyFault.DIES_IN_BULK_LOAD) {
                load.endBulk();
                ChaosCluster.pause(Duration.ofSeconds(1));
            }
        }
        put(BusyFigure.WAL, number(primary, "SELECT " + SINCE_CHECKPOINT) / MB);
        put(
                BusyFigure.WAL_FILES,
                BusyRepository.segments(cast.synchronous()).size() * SEGMENT_BYTES / MB);
        noteEstimate();
        return hurry;
    }

    private void watch(ChaosNode node) {
        watches.put(node, new BusyWatch(node, cast));
    }

    private void measure(BusyLoad load, Client probe, long firstSegment, Runnable endHandicaps)
            throws IOException {
        long lastPosition = position(cast.primary());
        long lastSegment = lastPosition / SEGMENT_BYTES;
        long session = probe.commits().getLast().session();
        Instant began = Instant.now();
        long beganNanos = System.nanoTime();
        if (fault.losesMachine()) {
            Optional.ofNullable(watches.remove(cast.primary())).ifPresent(BusyWatch::close);
        }
        Runnable undo = fault.inject(cast);
        if (fault == BusyFault.DIES) {
            endHandicaps
                    .run(); // the successor needs the archive, and the backlog is on a dead machine
        }
        if (fault == BusyFault.SHORT_PARTITION) {
            awaitPromotion();
            undo.run();
        }
        long resumedNanos = awaitWrites(probe, session);
        load.endBulk();
        endHandicaps.run();
        long bootNanos = resumedNanos;
        if (fault.losesMachine() && fault != BusyFault.SHORT_PARTITION) {
            ChaosCluster.pause(DOWNTIME.minusNanos(System.nanoTime() - resumedNanos));
            if (mix() == BusyLoad.Mix.READS_AT_FULL_SPEED) {
                long written = position(successor()) - lastPosition;
                put(BusyFigure.WAL_AFTER, written / MB);
                noteThroughput(load, began, began.plusNanos(resumedNanos - beganNanos));
                load.close(); // it would slow the rejoin down, which this event isn't about
            }
            undo.run();
            bootNanos = System.nanoTime();
            startAll();
        }
        put(BusyFigure.MISSING_SEGMENTS, repository.lacks(firstSegment, lastSegment));
        CompletableFuture<Optional<Long>> archived =
                CompletableFuture.supplyAsync(
                        () -> awaitArchive(firstSegment, lastSegment),
                        task -> Thread.ofPlatform().daemon().start(task));
        BusyWatch successor = awaitRejoin(resumedNanos);
        put(BusyFigure.LOAD, Double.parseDouble(ChaosCluster.load()));
        double waits = seconds(resumedNanos, successor.commitsWait.nanos().orElseThrow());
        double key = seconds(resumedNanos, successor.keyAllows.nanos().orElseThrow());
        put(BusyFigure.COMMITS_WAIT, waits);
        put(BusyFigure.PROTECTED, Math.max(waits, key));
        put(BusyFigure.REJOINED, seconds(bootNanos, successor.whole.nanos().orElseThrow()));
        TableTrial.Gap outage =
                TableTrial.longestGap(List.of(probe), beganNanos, System.nanoTime());
        put(BusyFigure.NO_WRITES, seconds(outage.fromNanos(), outage.toNanos()));
        put(
                BusyFigure.ARCHIVE_GAP,
                seconds(
                        bootNanos,
                        archived.join()
                                .orElseThrow(() ->
                                        new IllegalStateException("the archive keeps a gap"))));
    }

    private void check(Client probe, String label, String othersLabel)
            throws SQLException, IOException {
        String newLabel = backupLabel(cast.primary());
        boolean replaced = !newLabel.equals(label);
        boolean diverged = !backupLabel(cast.other()).equals(othersLabel);
        put(BusyFigure.REWOUND, replaced && newLabel.contains("pg_rewind") ? 1 : 0);
        put(BusyFigure.COPIED, replaced && !newLabel.contains("pg_rewind") ? 1 : 0);
        put(BusyFigure.OTHER_DIVERGED, diverged ? 1 : 0);
        ChaosNode leader = cluster.awaitComplete();
        BusyData.check(
                cluster,
                leader,
                diverged ? List.of(cast.primary(), cast.other()) : List.of(cast.primary()));
        Set<Long> rows = ChaosCluster.table(leader).rows().keySet();
        put(
                BusyFigure.LOST_ROWS,
                probe.commits().stream().filter(one -> !rows.contains(one.id())).count());
    }

    /** A start after a rewind or a base backup leaves this file, which names the method. */
    private static String backupLabel(ChaosNode node) throws IOException {
        Path file = node.data.resolve("backup_label.old");
        return Files.exists(file) ? Files.readString(file) : "";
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

    private static long position(ChaosNode primary) {
        return number(primary, "SELECT pg_current_wal_lsn() - '0/0'");
    }

    private void awaitWal(long bytes) {
        // one session waits, because a login for each look would take the load's CPU time
        ask(
                cast.primary(),
                "DO $$ BEGIN WHILE (SELECT %s) < %d LOOP PERFORM pg_sleep(0.05); COMMIT; END LOOP; END $$"
                        .formatted(SINCE_CHECKPOINT, bytes));
    }

    private void noteEstimate() {
        String event = fault.losesMachine() ? "failover" : "crash";
        JsonNode seconds =
                ChaosEtcd.parse(cast.primary().body("/patroni?fresh=true"))
                        .at("/estimated_seconds/" + event);
        if (seconds.isNumber() && !fault.isPlanned()) {
            put(BusyFigure.ESTIMATE, seconds.asDouble());
        }
    }

    /**
     * Compares the two seconds around the fifth after the first write with those before the fault.
     */
    private void noteThroughput(BusyLoad load, Instant began, Instant resumed) throws IOException {
        double before =
                load
                        .commitsPerSecond(began.minusSeconds(SECONDS_COMPARED), SECONDS_COMPARED)
                        .stream()
                        .mapToInt(Integer::intValue)
                        .average()
                        .orElseThrow();
        if (before == 0) {
            throw new IllegalStateException("pgbench committed nothing before the fault");
        }
        List<Integer> after = load.commitsPerSecond(resumed, SECONDS_COMPARED);
        System.out.printf("transactions per second: %.0f before, and then %s%n", before, after);
        put(BusyFigure.THROUGHPUT, 100 * (after.get(4) + after.get(5)) / (2 * before));
    }

    /** Writes a row before and after a moment, and returns what restores that moment. */
    private Runnable markMoment() {
        ChaosNode primary = cast.primary();
        ask(primary, "CREATE TABLE moment AS SELECT 'before' AS mark");
        String time = ask(primary, "SELECT clock_timestamp()");
        ask(primary, "INSERT INTO moment VALUES ('after')");
        return () -> {
            ChaosNode successor = cluster.leader().orElseThrow();
            String last = ask(successor, "SELECT pg_walfile_name(pg_switch_wal())");
            awaitArchiver(successor);
            String found = repository.restoreAndAsk(successor, time, "TABLE moment");
            if (!found.equals("before")) {
                throw new IllegalStateException("the restore of " + time + " shows: " + found);
            }
            System.out.printf("the moment before the failover is restored, up to %s%n", last);
        };
    }

    private ChaosNode successor() {
        return watches.entrySet().stream()
                .filter(watch -> watch.getValue().primary.holds())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the new primary is gone"))
                .getKey();
    }

    private void awaitPromotion() {
        ChaosCluster.require(
                "a promotion",
                LIMIT,
                () -> watches.values().stream().anyMatch(watch -> watch.primary.holds()));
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

    static void awaitArchiver(ChaosNode primary) {
        ChaosCluster.require(
                "an archive without a backlog", LIMIT, () -> BusyRepository.waiting(primary) == 0);
    }

    /** Returns when the archive had these segments. Empty if it still lacks one at the limit. */
    private Optional<Long> awaitArchive(long from, long to) {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        while (repository.lacks(from, to) > 0) {
            if (System.nanoTime() - deadline > 0) {
                return Optional.empty();
            }
            ChaosCluster.pause(Duration.ofMillis(500));
        }
        return Optional.of(System.nanoTime());
    }

    /** Returns the watch of the primary, once the cluster is protected and whole. */
    private BusyWatch awaitRejoin(long resumedNanos) {
        put(BusyFigure.REBOOTED, 0);
        AtomicLong activeNanos = new AtomicLong(System.nanoTime());
        ChaosCluster.require(
                "a protected and whole cluster",
                LIMIT,
                () -> {
                    if (cast.primary().runsPatroni()) {
                        rebootIfStuck(activeNanos);
                    }
                    return System.nanoTime() - resumedNanos > LASTING.toNanos()
                            && complete().isPresent();
                });
        return complete().orElseGet(() -> awaitRejoin(resumedNanos));
    }

    private Optional<BusyWatch> complete() {
        long latestNanos = System.nanoTime() - LASTING.toNanos();
        return watches.values().stream()
                .filter(watch ->
                        Stream.of(watch.commitsWait, watch.keyAllows, watch.whole)
                                .allMatch(stage ->
                                        stage.nanos().stream()
                                                .anyMatch(since -> since - latestNanos < 0)))
                .findFirst();
    }

    /** Patroni doesn't end the sessions that outlive their postmaster, so it may need a reboot. */
    private void rebootIfStuck(AtomicLong activeNanos) {
        String host = cast.primary().name;
        List<Long> repairs =
                cluster.hosts.processes(host).stream()
                        .filter(pid -> REPAIRS.matcher(Hosts.read(pid, "cmdline")).find())
                        .toList();
        ChaosCluster.pause(Duration.ofSeconds(1));
        // a crash recovery that fails at once is repeated indefinitely
        if (!repairs.stream().allMatch(Hosts::hasEnded)) {
            activeNanos.set(System.nanoTime());
        } else if (System.nanoTime() - activeNanos.get() > STUCK.toNanos()) {
            System.out.println(host + " doesn't rejoin, and is rebooted");
            put(BusyFigure.REBOOTED, 1);
            cluster.hosts.powerOff(host);
            startAll();
            activeNanos.set(System.nanoTime());
        }
    }

    private void startAll() {
        cluster.etcd.forEach(ChaosEtcd::start);
        cluster.nodes.forEach(ChaosNode::start);
    }

    private void put(BusyFigure figure, Number value) {
        figures.put(figure, value.doubleValue());
    }

    /** Zero if the end came first. */
    private static double seconds(long fromNanos, long toNanos) {
        return Math.max(0, toNanos - fromNanos) / 1e9;
    }
}
