package io.kumki.agent.chaos;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * One fault, once: it measures what clients, {@code /primary} and the verdict show, and checks the
 * outcome.
 */
final class TableTrial {

    static final Duration CUT_OFF_AT = Duration.ofSeconds(120);

    private static final int SERVER_PORT = 5432;
    private static final int POOLER_PORT = 6432;

    private static final Set<TableFault> THROUGH_HAPROXY =
            Set.of(
                    TableFault.PRIMARY_DIES,
                    TableFault.CUT_OFF,
                    TableFault.LEADERS_CENTRE,
                    TableFault.CENTRE_CUT_OFF);

    /**
     * Writes count as flowing again once this many have been acknowledged in the last two seconds.
     */
    private static final int FLOWING = 8;

    /**
     * @param clients how they connect; empty for one direct client of each server
     * @param staleAnswers of all servers; counted only if the fault needs a fence
     * @param primaryWrong how far into that time the old primary last answered 200
     * @param verdictWrong how far into that time the verdict last said that clients can write
     */
    record Sample(
            String clients,
            Duration withoutWrites,
            long lostRows,
            OptionalInt staleAnswers,
            Duration primaryWrong,
            Duration verdictWrong) {}

    record Gap(long fromNanos, long toNanos) {
        Duration length() {
            return Duration.ofNanos(toNanos - fromNanos);
        }
    }

    /** A question that was answered with a yes. */
    private record Yes(long askedNanos, long answeredNanos) {}

    private final TableFault fault;
    private final TableFault.Cast cast;
    private final boolean kumki;
    private final Map<String, List<Client>> groups = new LinkedHashMap<>();
    private final Queue<Yes> probes = new ConcurrentLinkedQueue<>();
    private final Queue<Yes> verdicts = new ConcurrentLinkedQueue<>();
    private final List<ChaosHaproxy> ports = new ArrayList<>();
    private final Readers readers;
    private volatile boolean asking = true;

    TableTrial(TableFault fault, TableFault.Cast cast, GeneratedUrls urls) throws IOException {
        this.fault = fault;
        this.cast = cast;
        this.kumki = !cast.primary().runsPatroni();
        this.readers = new Readers(kumki && fault.needsFence() ? cast.primaryFirst() : List.of());
        groups.put(
                "",
                cast.primaryFirst().stream()
                        .map(node -> Client.url(node, SERVER_PORT))
                        .map(
                                fault == TableFault.NO_SESSIONS
                                        ? Client::jdbcWithNewSessions
                                        : Client::jdbc)
                        .toList());
        if ((fault == TableFault.PRIMARY_DIES || fault.hitsSite()) && kumki) {
            groups.put(
                    "a pooler that survives",
                    List.of(Client.jdbc(Client.url(fault.survivor(cast), POOLER_PORT))));
        }
        if (THROUGH_HAPROXY.contains(fault)) {
            ports.add(new ChaosHaproxy(cast.primaryFirst()));
            groups.put("port 5000 and libpq", List.of(ports.getFirst().libpq(ChaosHaproxy.FIRST)));
        }
        if (fault == TableFault.PRIMARY_DIES && kumki) {
            ports.add(new ChaosHaproxy(cast.primaryFirst().reversed()));
            groups.put(
                    "port 5000 and pgjdbc",
                    List.of(Client.jdbc(ports.getLast().jdbcUrl(ChaosHaproxy.FIRST))));
            groups.put(
                    "port 5002 and libpq on the pooler that dies",
                    List.of(ports.getFirst().libpq(ChaosHaproxy.POOLED)));
            groups.put(
                    "port 5002 and pgjdbc on the pooler that dies",
                    List.of(Client.jdbc(ports.getFirst().jdbcUrl(ChaosHaproxy.POOLED))));
            groups.put(
                    "port 5002 and pgjdbc on a pooler that survives",
                    List.of(Client.jdbc(ports.getLast().jdbcUrl(ChaosHaproxy.POOLED))));
        }
        if (fault == TableFault.PRIMARY_DIES || fault == TableFault.REBOOT) {
            String way = kumki ? "POOLER" : "DIRECT";
            groups.put(
                    "libpq",
                    List.of(
                            Client.libpq(
                                    urls.url(way + "_URL_WITH_TIMEOUT", cast.primaryFirst()))));
            groups.put(
                    "pgjdbc",
                    List.of(
                            Client.jdbc(
                                    urls.url(
                                            way + "_JDBC_URL_WITH_TIMEOUT", cast.primaryFirst()))));
        }
    }

    /** Returns a sample for each kind of client, and leaves the fault undone. */
    List<Sample> run(Random random) throws SQLException, IOException {
        ChaosCluster.require("writes before the fault", CUT_OFF_AT, this::flows);
        ChaosCluster.pause(Duration.ofMillis(random.nextInt(1_000, 2_000)));
        TableChecks checks = new TableChecks(fault, cast);
        if (fault == TableFault.LINK_RETURNS) {
            cast.cluster()
                    .sites
                    .split(
                            cast.primary(),
                            cast.synchronous(),
                            Duration.ofSeconds(random.nextInt(30, 51)));
        }
        long beganNanos = System.nanoTime();
        keepAsking(
                probes,
                () -> cast.primary().status("/primary", Duration.ofSeconds(1)) == 200,
                Duration.ofMillis(100));
        if (kumki) {
            keepAsking(
                    verdicts,
                    () ->
                            fault.survivor(cast)
                                    .verdict()
                                    .at("/answers/write/answer")
                                    .asText()
                                    .matches("yes|at_risk"),
                    Duration.ofMillis(500));
        }
        Runnable undo = fault.inject(cast);
        Optional<NewConnections> logins =
                ports.stream()
                        .findFirst()
                        .filter(_ -> fault == TableFault.PRIMARY_DIES && kumki)
                        .map(haproxy -> new NewConnections(haproxy.jdbcUrl(ChaosHaproxy.FIRST)));
        try {
            if (kumki) {
                checks.duringFault();
            }
            boolean resumed =
                    ChaosCluster.await(
                            CUT_OFF_AT,
                            () ->
                                    System.nanoTime() - beganNanos > fault.shortestWatch().toNanos()
                                            && flows());
            long endNanos = System.nanoTime();
            asking = false;
            groups.values().forEach(group -> group.forEach(Client::stop));
            if (kumki) {
                if (!resumed) {
                    throw new IllegalStateException(
                            "no writes for "
                                    + CUT_OFF_AT.toSeconds()
                                    + " s\n"
                                    + cast.cluster().describe());
                }
                checks.afterFault();
                logins.ifPresent(NewConnections::requireNoFailure);
            }
            return samples(beganNanos, endNanos, undo);
        } finally {
            asking = false;
            ports.forEach(ChaosHaproxy::close);
            readers.close();
            checks.close();
        }
    }

    private List<Sample> samples(long beganNanos, long endNanos, Runnable undo)
            throws SQLException {
        undo.run();
        Set<Long> rows = cast.cluster().restartAllAndRead().rows().keySet();
        Gap outage = longestGap(groups.getOrDefault("", List.of()), beganNanos, endNanos);
        OptionalInt stale = readers.countStale();
        List<Sample> samples = new ArrayList<>();
        groups.forEach((name, clients) ->
                samples.add(
                        new Sample(
                                name,
                                longestGap(clients, beganNanos, endNanos).length(),
                                commits(clients)
                                        .filter(commit -> !rows.contains(commit.id()))
                                        .count(),
                                stale,
                                wrong(probes, outage),
                                wrong(verdicts, outage))));
        return samples;
    }

    private boolean flows() {
        long since = System.nanoTime() - Duration.ofSeconds(2).toNanos();
        return groups.values().stream()
                .allMatch(group ->
                        commits(group).filter(commit -> commit.answeredNanos() - since > 0).count()
                                >= FLOWING);
    }

    private static Stream<Client.Commit> commits(List<Client> clients) {
        return clients.stream().flatMap(client -> client.commits().stream());
    }

    static Gap longestGap(List<Client> clients, long beganNanos, long endNanos) {
        long[] times =
                LongStream.concat(
                                commits(clients)
                                        .mapToLong(Client.Commit::answeredNanos)
                                        .filter(time ->
                                                time - beganNanos > 0 && endNanos - time > 0),
                                LongStream.of(beganNanos, endNanos))
                        .sorted()
                        .toArray();
        return IntStream.range(1, times.length)
                .mapToObj(i -> new Gap(times[i - 1], times[i]))
                .max(Comparator.comparing(Gap::length))
                .orElseThrow();
    }

    private static Duration wrong(Queue<Yes> answers, Gap outage) {
        return Duration.ofNanos(
                answers.stream()
                        .filter(yes ->
                                yes.askedNanos() - outage.fromNanos() > 0
                                        && outage.toNanos() - yes.answeredNanos() > 0)
                        .mapToLong(yes -> yes.answeredNanos() - outage.fromNanos())
                        .max()
                        .orElse(0));
    }

    private void keepAsking(Queue<Yes> answers, BooleanSupplier question, Duration pause) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    while (asking) {
                        ChaosCluster.pause(pause);
                        long askedNanos = System.nanoTime();
                        if (question.getAsBoolean()) {
                            answers.add(new Yes(askedNanos, System.nanoTime()));
                        }
                    }
                });
    }
}
