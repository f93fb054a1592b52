package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.InstalledPostgres;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every {@link Framework} on the first address, with HAProxy's real time limits. It prints the
 * figures of docs/bench.md, so it needs a quiet machine.
 */
@Tag("manual")
class ApplicationsIT {

    private static final int WORKERS = 4;
    private static final int SWITCHOVERS = 10;
    private static final int THROUGHPUT_ROUNDS = 15;
    private static final String SWITCHOVER = "switchover --force --strict";
    private static final String KILL = "a killed leader";

    /** What docs/tasks/pooler.md rules out. All other checks must pass with its settings. */
    private static final String NEEDS_SESSION =
            "\\w+ (SET .*|.* in options|assume_role|schema|a connect event|schema_search_path|variables|a migration.*|an interval|LISTEN"
                    + "|transactionIsolation|currentSchema|connectionInitSql|serializable updates):.*";

    private enum Pool {
        NONE,
        DEFAULT,
        ADVISED
    }

    /**
     * @param connections how many it has open at most
     */
    private record Client(
            String name, Framework framework, String option, Pool pool, int connections) {}

    private record Sample(List<String> errors, double pauseSeconds) {}

    private static final List<Client> CLIENTS =
            List.of(
                    new Client("Django", Framework.DJANGO, "", Pool.NONE, WORKERS),
                    new Client("PHP", Framework.PHP, "", Pool.NONE, WORKERS),
                    new Client("pgjdbc", Framework.JAVA, "unpooled", Pool.NONE, WORKERS),
                    new Client("Rails", Framework.RAILS, "", Pool.ADVISED, WORKERS),
                    new Client("node-pg", Framework.NODE_PG, "", Pool.DEFAULT, WORKERS),
                    new Client(
                            "node-pg, advised",
                            Framework.NODE_PG,
                            "advised",
                            Pool.ADVISED,
                            WORKERS),
                    new Client("SQLAlchemy", Framework.SQLALCHEMY, "", Pool.DEFAULT, WORKERS),
                    new Client(
                            "SQLAlchemy, advised",
                            Framework.SQLALCHEMY,
                            "advised",
                            Pool.ADVISED,
                            WORKERS),
                    new Client("HikariCP", Framework.JAVA, "", Pool.DEFAULT, 10),
                    new Client("HikariCP, advised", Framework.JAVA, "advised", Pool.ADVISED, 10));

    private final TestCluster cluster =
            TestCluster.prepare(
                    3, new TestCluster.Settings(30, 10, 10, "synchronous_mode: true", ""));
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final InProcessCtl ctl = new InProcessCtl(cluster.nodes.getFirst());
    private final Applications applications = new Applications();
    private final Map<Client, Map<String, List<Sample>>> samples = new LinkedHashMap<>();
    private final SoftAssertions softly = new SoftAssertions();

    @Test
    void everyFrameworkIsRightAndLosesNoRow() throws Exception {
        try (cluster;
                TestHaproxy haproxy = start();
                applications) {
            compareThroughput(haproxy.writePort);
            compareChecks(haproxy);
            for (Client client : CLIENTS) {
                applications.start(
                        client.name(),
                        client.framework()
                                .command(
                                        haproxy.writePort, "write", "" + WORKERS, client.option()));
            }
            applications.assertIntact(leader(), 200);
            for (int i = 0; i < SWITCHOVERS; i++) {
                command(SWITCHOVER);
            }
            command("restart --rolling --force");
            command("restart --force " + leader().name);
            command("upgrade --force --to 17");
            ctl.exits(0, "upgrade --force --confirm");
            measure(
                    KILL,
                    () -> {
                        TestNode old = leader();
                        old.killAll();
                        cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY);
                    });
        } finally {
            samples.forEach((client, events) ->
                    events.forEach((event, results) -> judge(client, event, results)));
        }
        softly.assertAll();
    }

    private TestHaproxy start() throws IOException, SQLException {
        for (TestNode node : cluster.nodes) {
            String yaml =
                    TestHaproxy.changed(
                            cluster.yaml(node),
                            InstalledPostgres.BIN,
                            RealClientsIT.SERVERS + "/15/bin");
            node.writeConfig(
                    TestHaproxy.changed(yaml, "max_connections: 50", "max_connections: 100"));
            poolers.enable(node, "program: " + RealClientsIT.PGBOUNCER);
            node.start();
            leader();
        }
        cluster.awaitHealthy();
        poolers.createApplication();
        Framework.createTables(leader());
        return new TestHaproxy(
                cluster,
                cluster.nodes.stream().map(poolers::port).toList(),
                UnaryOperator.identity());
    }

    private void compareChecks(TestHaproxy haproxy) {
        for (Framework framework : Framework.values()) {
            List<String> direct = framework.check(leader().pgPort);
            List<String> first = framework.check(haproxy.writePort);
            List<String> pooled = framework.check(haproxy.pooledPort);
            softly.assertThat(first).isEqualTo(direct).allMatch(line -> line.startsWith("right"));
            softly.assertThat(framework.check(haproxy.pooledPort, "pooled"))
                    .allMatch(line -> line.startsWith("right") || line.matches(NEEDS_SESSION));
            System.out.printf(
                    "figure: %s has %d checks; these differ on port 5000: %s; on port 5002: %s%n",
                    framework, direct.size(), differing(first, direct), differing(pooled, direct));
        }
        Await.untilAsserted(
                "doctor's findings",
                TestCluster.HEALTHY,
                () ->
                        assertThat(ctl.prints("doctor -f json"))
                                .contains("has lost a cursor", "has lost an advisory lock"),
                cluster::describe);
    }

    private static List<String> differing(List<String> lines, List<String> direct) {
        return lines.stream()
                .filter(line -> !direct.contains(line))
                .map(line -> line.substring(0, line.indexOf(':')))
                .toList();
    }

    private void compareThroughput(int first) throws IOException {
        int direct = leader().pgPort;
        pgbench(direct, "-iq");
        try (TestHaproxy plain =
                new TestHaproxy(cluster, List.of(), file -> plainProxy(file, direct))) {
            List<Integer> order = new ArrayList<>(List.of(direct, plain.writePort, first));
            List<Map<Integer, Double>> rounds = new ArrayList<>();
            for (int round = 0; round < THROUGHPUT_ROUNDS; round++) {
                rounds.add(
                        order.stream()
                                .collect(
                                        Collectors.toMap(
                                                port -> port, ApplicationsIT::selectsPerSecond)));
                Collections.rotate(order, 1);
            }
            System.out.printf(
                    "figure: a prepared SELECT has %s of the direct throughput, and %s of a plain HAProxy's%n",
                    cell("%.2f", rounds, rates -> rates.get(first) / rates.get(direct)),
                    cell("%.2f", rounds, rates -> rates.get(first) / rates.get(plain.writePort)));
        }
    }

    /** It keeps only the file's first address. */
    private static String plainProxy(String file, int server) {
        return "listen plain\n%s\n    server only 127.0.0.1:%d\n"
                .formatted(
                        file.lines()
                                .filter(line -> line.contains(" bind "))
                                .findFirst()
                                .orElseThrow(),
                        server);
    }

    private static double selectsPerSecond(int port) {
        return Double.parseDouble(
                pgbench(port, "-nS", "-Mprepared", "-c4", "-T2")
                        .replaceFirst("(?s).*tps = ([0-9.]+).*", "$1"));
    }

    private static String pgbench(int port, String... options) {
        Tools.Result result =
                Tools.run(
                        TestCluster.HEALTHY,
                        Tools.with(
                                List.of(
                                        "env",
                                        "LC_ALL=C",
                                        "PGDATABASE=app",
                                        "PGPASSWORD=" + TestNode.PASSWORD,
                                        InstalledPostgres.BIN + "/pgbench",
                                        "-h127.0.0.1",
                                        "-Uapp",
                                        "-p" + port),
                                options));
        assertThat(result.exitCode()).as(result::output).isZero();
        return result.output();
    }

    private void command(String words) throws SQLException {
        measure(words, () -> ctl.exits(0, words));
    }

    private void measure(String event, Runnable change) throws SQLException {
        ctl.exits(0, "wait --members 3");
        applications.assertIntact(leader(), 60);
        applications.writers.forEach(ClientWriter::takeLongestPause);
        change.run();
        applications.assertIntact(leader(), 60);
        for (Client client : CLIENTS) {
            ClientWriter writer = applications.writers.get(CLIENTS.indexOf(client));
            samples.computeIfAbsent(client, _ -> new LinkedHashMap<>())
                    .computeIfAbsent(event, _ -> new ArrayList<>())
                    .add(
                            new Sample(
                                    writer.lines("error"),
                                    writer.takeLongestPause().toMillis() / 1e3));
            writer.forgetErrors();
        }
    }

    private void judge(Client client, String event, List<Sample> results) {
        String what = client.name() + " in " + event;
        System.out.printf(
                "figure: %s: %s failed requests, and a pause of %s s%n",
                what,
                cell("%.0f", results, sample -> sample.errors().size()),
                cell("%.1f", results, Sample::pauseSeconds));
        results.stream()
                .flatMap(sample -> sample.errors().stream())
                .distinct()
                .forEach(error -> System.out.println("  " + error));
        int allowed = client.pool() == Pool.NONE && !event.equals(KILL) ? 0 : client.connections();
        results.forEach(sample ->
                softly.assertThat(sample.errors()).as(what).hasSizeLessThanOrEqualTo(allowed));
        if (client.pool() == Pool.ADVISED && event.equals(SWITCHOVER)) {
            softly.assertThat(results)
                    .as(what)
                    .filteredOn(sample -> sample.errors().isEmpty())
                    .hasSizeGreaterThan(results.size() / 2);
        }
    }

    /** The median and the range. */
    private static <T> String cell(String format, List<T> results, ToDoubleFunction<T> figure) {
        List<String> sorted =
                results.stream()
                        .mapToDouble(figure)
                        .sorted()
                        .mapToObj(value -> String.format(Locale.ROOT, format, value))
                        .toList();
        return sorted.size() == 1
                ? sorted.getFirst()
                : "%s (%s to %s)"
                        .formatted(
                                sorted.get(sorted.size() / 2), sorted.getFirst(), sorted.getLast());
    }

    private TestNode leader() {
        return cluster.awaitLeader(TestCluster.HEALTHY);
    }
}
