package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.features.upgrade.UpgradeShelf;
import io.kumki.agent.postgres.files.ClusterLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Three synchronous members on PostgreSQL 15, with poolers, a tablespace and an unlogged table. */
final class UpgradeCluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Path PROGRAMS = Path.of("/var/tmp/kumki-upgrade-programs");
    final TestCluster cluster;
    final TestPoolers poolers;
    final TestNode leader;
    final TestNode standby;
    final TestNode reserve;
    final InProcessCtl ctl;
    int holdSeconds = 15;
    private final List<Process> consumers = new ArrayList<>();

    /** Changes a member's configuration file. */
    @FunctionalInterface
    interface Edit {
        String apply(String yaml, TestNode node) throws IOException;
    }

    UpgradeCluster() {
        assumeTrue(
                Files.exists(PROGRAMS.resolve("17/complete")),
                "NOT TESTED: run tools/deps/fetch-upgrade-programs 17 18");
        cluster =
                TestCluster.prepare(
                        3, new TestCluster.Settings(120, 2, 5, "synchronous_mode: true", ""));
        poolers = new TestPoolers(cluster);
        leader = cluster.nodes.get(0);
        standby = cluster.nodes.get(1);
        reserve = cluster.nodes.get(2);
        ctl = new InProcessCtl(leader);
    }

    /**
     * @param sql runs before the standbys are copied
     */
    void start(Edit edit, String... sql) throws Exception {
        for (TestNode node : cluster.nodes) {
            Set<UserSettings> layout =
                    node.equals(standby)
                            ? Set.of(
                                    UserSettings.TABLESPACE,
                                    UserSettings.SEPARATE_WAL,
                                    UserSettings.LINKED_DATA)
                            : Set.of(UserSettings.TABLESPACE);
            UserSettings.prepare(layout, node);
            node.environment(
                    Map.of("PATH", PROGRAMS.resolve("backup") + ":" + System.getenv("PATH")));
            node.writeConfig(
                    edit.apply(
                            new YamlFile(UserSettings.applied(layout, cluster.yaml(node), node.dir))
                                    .set("postgresql.bin_dir", PROGRAMS + "/15/bin")
                                    .set(TestCluster.DCS_PARAMETERS + ".wal_level", "logical")
                                    .text(),
                            node));
            poolers.enable(node, "hold_timeout: " + holdSeconds);
            node.start();
            if (node.equals(leader)) {
                cluster.awaitLeader(LIMIT);
                leader.execute(
                        "CREATE EXTENSION amcheck; CREATE UNLOGGED TABLE fleeting AS SELECT 42 AS n; CREATE TABLE orders (n int PRIMARY KEY, note text); INSERT INTO orders SELECT n, md5(n::text) FROM generate_series(1, 5000) n; SELECT lo_from_bytea(4711, 'large')");
                for (String statement : sql) {
                    leader.execute(statement);
                }
            }
        }
        cluster.awaitHealthy();
        poolers.createApplication();
    }

    /** Adds a permanent logical slot. Its consumer isn't running yet. */
    void addSlot() {
        leader.send(
                "PATCH",
                "/config",
                "{\"slots\": {\"feed\": {\"type\": \"logical\", \"database\": \"app\", \"plugin\": \"test_decoding\"}}}");
        cluster.nodes.forEach(this::awaitSlot);
        cluster.awaitHealthy();
    }

    void awaitSlot(TestNode node) {
        await(
                "the logical slot on " + node.name,
                () ->
                        node.query(
                                        "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'feed'")
                                .equals("1"));
    }

    void startConsumer() throws IOException {
        consumers.add(
                new ProcessBuilder(
                                client(
                                        15,
                                        "pg_recvlogical",
                                        leader,
                                        "--dbname=app",
                                        "--slot=feed",
                                        "--start",
                                        "--fsync-interval=1",
                                        "--status-interval=1",
                                        "--option=skip-empty-xacts=on",
                                        "--file=" + cluster.home().resolve("feed")))
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start());
        await(
                "the consumer",
                () ->
                        leader.query(
                                        "SELECT active FROM pg_replication_slots WHERE slot_name = 'feed'")
                                .equals("t"));
    }

    /** A consumer may get a transaction twice. */
    void awaitConsumed(long rows) {
        await(
                rows + " rows at the consumer",
                () ->
                        Pattern.compile("table public.pooled: .*\nCOMMIT (\\d+)")
                                        .matcher(Files.readString(cluster.home().resolve("feed")))
                                        .results()
                                        .map(found -> found.group(1))
                                        .distinct()
                                        .count()
                                == rows);
    }

    /** Runs {@code kumkictl upgrade --force}, which has no time limit of its own. */
    String upgrade(int exitCode, String... options) throws Exception {
        FutureTask<String> command =
                new FutureTask<>(() -> ctl.exits(exitCode, "upgrade --force", options));
        Thread.ofPlatform().daemon().start(command);
        try {
            Await.until(
                    "the end of kumkictl",
                    LIMIT.multipliedBy(2),
                    command::isDone,
                    cluster::describe);
            return command.get();
        } finally {
            command.cancel(true);
        }
    }

    void confirm() throws Exception {
        upgrade(0, "--confirm");
        cluster.awaitHealthy();
    }

    /** All members run that version with intact data, and nothing of an upgrade is left. */
    void awaitAllOn(int major, long pooledRows) throws SQLException {
        cluster.awaitHealthy();
        for (TestNode node : cluster.nodes) {
            await(
                    "version " + major + " on " + node.name,
                    () -> node.query("SHOW server_version_num").startsWith("" + major));
            node.awaitReplayOf(cluster.awaitLeader(LIMIT));
            assertThat(pooledRows(node))
                    .as("the clients' rows on " + node.name)
                    .isEqualTo(pooledRows);
            assertThat(node.query("SELECT count(*) || encode(lo_get(4711), 'escape') FROM orders"))
                    .isEqualTo("5000large");
            await(
                    "the clean-up on " + node.name,
                    () ->
                            Files.notExists(UpgradeShelf.of(node.data()).shelf())
                                    && ClusterLinks.entries(node.dir.resolve("space")).stream()
                                                    .filter(Files::isDirectory)
                                                    .count()
                                            == 1);
        }
    }

    void assertStandbysPassAmcheck(int major) throws SQLException {
        for (TestNode node : List.of(standby, reserve)) {
            Tools.Result result =
                    Tools.run(
                            LIMIT,
                            client(major, "pg_amcheck", node, "--heapallindexed", "postgres"));
            assertThat(result.exitCode()).as(result.output()).isZero();
        }
        assertThat(leader.query("SELECT n FROM fleeting")).isEqualTo("42");
    }

    void awaitBackupOf(int major) {
        await(
                "a full backup of version " + major,
                () ->
                        Files.readString(
                                        cluster.home()
                                                .resolve("repo/backup/it/latest/backup.manifest"))
                                .contains("db-version=\"" + major + "\""));
    }

    static long pooledRows(TestNode node) throws SQLException {
        try (Connection client = TestPoolers.connect(node.pgPort, "app", "app", "")) {
            return Long.parseLong(TestPoolers.query(client, "SELECT count(*) FROM pooled"));
        }
    }

    private static List<String> client(
            int major, String program, TestNode node, String... options) {
        return Stream.concat(
                        Stream.of(
                                "env",
                                "PGPASSWORD=" + TestNode.PASSWORD,
                                PROGRAMS + "/" + major + "/bin/" + program,
                                "--host=127.0.0.1",
                                "--port=" + node.pgPort,
                                "--username=postgres"),
                        Stream.of(options))
                .toList();
    }

    void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }

    @Override
    public void close() {
        consumers.forEach(Process::destroyForcibly);
        cluster.close();
    }
}
