package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The clients of a whole scenario: five pooled writers, a logical consumer, pg_dump, and two
 * frameworks if the scenario adds them.
 */
final class RealClients implements AutoCloseable {

    private static final String PROGRAMS = "/var/tmp/kumki-upgrade-programs/17/bin/";

    /** More than any driver needs before it names its statements. */
    private static final int ROUND = 15;

    private final TestCluster cluster;
    private final TestPoolers poolers;
    private final List<ClientWriter> writers = new ArrayList<>();
    private final Applications applications = new Applications();
    private Process consumer;
    private TestHaproxy haproxy;

    RealClients(TestCluster cluster, TestPoolers poolers) {
        this.cluster = cluster;
        this.poolers = poolers;
    }

    /**
     * Most writers begin at the same pooler, so that they share server connections. Two know only
     * HAProxy.
     */
    void start() throws IOException {
        List<Integer> ports = cluster.nodes.stream().map(poolers::port).toList();
        haproxy = new TestHaproxy(cluster, ports, TestHaproxy::patient);
        List<Integer> oneAddress = List.of(haproxy.pooledPort);
        writers.add(ClientWriter.hikari(oneAddress));
        writers.add(ClientWriter.python("psycopg", "psycopg_a", ports));
        writers.add(ClientWriter.python("psycopg", "psycopg_b", oneAddress));
        writers.add(ClientWriter.python("asyncpg", "asyncpg", ports));
        writers.add(ClientWriter.node(ports.reversed()));
    }

    /** Adds Django and PHP on HAProxy's port 5000, after {@link #start}. */
    void addFrameworks(TestNode primary) throws IOException, SQLException {
        Framework.createTables(primary);
        for (Framework framework : List.of(Framework.DJANGO, Framework.PHP)) {
            applications.start(
                    framework.name(), framework.command(haproxy.writePort, "write", "1"));
        }
    }

    int firstPort() {
        return haproxy.writePort;
    }

    private Stream<ClientWriter> allWriters() {
        return Stream.concat(writers.stream(), applications.writers.stream());
    }

    /**
     * Starts the consumer at the primary, and waits until it has every row that was committed
     * before.
     */
    void consumeFrom(TestNode primary) throws IOException {
        endConsumer();
        Path feed = cluster.home().resolve("feed");
        consumer =
                new ProcessBuilder(
                                "env",
                                "PGPASSWORD=" + primary.password,
                                PROGRAMS + "pg_recvlogical",
                                "--dbname=" + address(primary.pgPort, "postgres"),
                                "--slot=feed",
                                "--start",
                                "--fsync-interval=1",
                                "--status-interval=1",
                                "--file=" + feed)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        List<String> committed = committed();
        String mark = UUID.randomUUID().toString();
        await(
                "a mark for the consumer",
                () ->
                        !query(
                                        primary,
                                        "app",
                                        "SELECT pg_logical_emit_message(true, 'mark', '"
                                                + mark
                                                + "')")
                                .isEmpty());
        await("the mark at the consumer", () -> Files.readString(feed).contains(mark));
        Set<String> consumed =
                Pattern.compile("INSERT: client\\[text]:'(\\w+)' n\\[integer]:(\\d+)")
                        .matcher(Files.readString(feed))
                        .results()
                        .map(row -> row.group(1) + " " + row.group(2))
                        .collect(Collectors.toSet());
        assertThat(committed).as("rows that the consumer missed").allMatch(consumed::contains);
    }

    /** Waits until the cluster is healthy, and every member has the consumer's slot. */
    void awaitSlots() {
        for (TestNode node : cluster.nodes) {
            await(
                    "the logical slot on " + node.name,
                    () ->
                            node.query(
                                            "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'feed'")
                                    .equals("1"));
        }
        cluster.awaitHealthy();
        poolers.awaitLeadingTo(cluster.awaitLeader(TestCluster.HEALTHY));
    }

    /** The consumer stays connected, and confirms nothing. */
    void stallConsumer() {
        TestNode.signal("STOP", consumer.pid());
    }

    /** Runs pg_dump through a pooler, on the writers' server connections. */
    void dumpThrough(TestNode node) {
        Tools.Result dump =
                Tools.run(
                        TestCluster.HEALTHY,
                        List.of(
                                "env",
                                "PGPASSWORD=" + TestNode.PASSWORD,
                                PROGRAMS + "pg_dump",
                                address(poolers.port(node), "app")));
        // the agent disconnects a dump that it notices
        if (dump.exitCode() != 0) {
            Await.until(
                    "the report of the dump",
                    TestCluster.HEALTHY,
                    () -> node.logText().contains("pg_dump has used"),
                    dump::output);
            return;
        }
        assertThat(dump.output().lines().filter(line -> line.contains("\tÖzdemir "))).hasSize(500);
    }

    /**
     * Waits until every writer has committed more rows. No result was wrong, and the primary has
     * every committed row.
     */
    void assertIntact(TestNode primary) throws SQLException {
        List<Integer> before =
                writers.stream().map(writer -> writer.lines("committed").size()).toList();
        for (ClientWriter writer : writers) {
            int goal = before.get(writers.indexOf(writer)) + ROUND;
            await(
                    "commits of " + writer.name,
                    () ->
                            writer.lines("committed").size() >= goal
                                    || !writer.lines("wrong").isEmpty());
            assertThat(writer.lines("wrong")).as("wrong results of " + writer.name).isEmpty();
        }
        assertHas(primary, "app", committed());
        if (!applications.writers.isEmpty()) {
            applications.assertIntact(primary, 2);
        }
    }

    void assertNoErrors() {
        allWriters()
                .forEach(writer ->
                        assertThat(writer.lines("error"))
                                .as(() -> writer.name + " in " + cluster.describe())
                                .isEmpty());
    }

    void forgetErrors() {
        allWriters().forEach(ClientWriter::forgetErrors);
    }

    List<String> committed() {
        return writers.stream()
                .flatMap(writer ->
                        writer.lines("committed").stream().map(n -> writer.name + " " + n))
                .toList();
    }

    static void assertHas(TestNode node, String database, List<String> rows) throws SQLException {
        Set<String> stored =
                Set.of(
                        query(
                                        node,
                                        database,
                                        "SELECT string_agg(client || ' ' || n, ',') FROM ledger")
                                .split(",", -1));
        assertThat(rows.stream().filter(row -> !stored.contains(row))).as("lost rows").isEmpty();
    }

    static String query(TestNode node, String database, String sql) throws SQLException {
        try (Connection client =
                TestPoolers.connect(
                        node.pgPort,
                        database,
                        "app",
                        "&options=-c%20enable_seqscan=off%20-c%20jit=off")) {
            return TestPoolers.query(client, sql);
        }
    }

    private static String address(int port, String role) {
        return "host=127.0.0.1 port=" + port + " dbname=app user=" + role;
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, TestCluster.HEALTHY, condition, () -> writers + cluster.describe());
    }

    private void endConsumer() {
        if (consumer != null) {
            consumer.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void close() {
        endConsumer();
        allWriters().forEach(ClientWriter::close);
        if (haproxy != null) {
            haproxy.close();
        }
    }
}
