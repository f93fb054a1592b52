package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;

/** A synchronous cluster with a backup, and with rows 1 and 2 around {@link #between}. */
final class RestoreCluster implements AutoCloseable {

    static final Duration LIMIT = Duration.ofSeconds(120);

    final TestCluster cluster;
    final TestNode leader;
    final InProcessCtl ctl;
    String between = "";
    private Set<UserSettings> layout = Set.of();
    private UnaryOperator<String> edit = UnaryOperator.identity();

    RestoreCluster(int nodes, String dcs) {
        this(nodes, 20, dcs);
    }

    RestoreCluster(int nodes, int ttlSeconds, String dcs) {
        cluster =
                TestCluster.prepare(
                        nodes,
                        new TestCluster.Settings(
                                ttlSeconds, 1, 5, "synchronous_mode: true\n" + dcs, ""));
        leader = cluster.nodes.getFirst();
        ctl = new InProcessCtl(leader);
    }

    /** The data directories are links, and the WAL is outside of them. */
    void startWithLinks() throws Exception {
        layout = Set.of(UserSettings.SEPARATE_WAL);
        cluster.nodes.forEach(TestNode::linkData);
        start();
    }

    LivedIn startLivedIn() throws Exception {
        cluster.nodes.forEach(node -> node.environment(LivedIn.VARIABLES));
        edit = yaml -> LivedIn.withLargeSegments(LivedIn.withCron(LivedIn.withParameters(yaml)));
        start(leader);
        LivedIn lived = new LivedIn(cluster.awaitLeader(LIMIT));
        startTheRest();
        return lived;
    }

    void start() throws Exception {
        start(leader);
        cluster.awaitLeader(LIMIT);
        startTheRest();
    }

    private void startTheRest() throws Exception {
        for (TestNode node : cluster.others(leader)) {
            start(node);
        }
        cluster.awaitHealthy();
        await("a backup", () -> leader.json("/patroni").path("backup").has("last_success"));
        // pgBackRest records the end of a backup in whole seconds
        leader.execute("SELECT pg_sleep(1); CREATE TABLE public.orders AS SELECT 1 AS n");
        between = now();
        leader.execute("INSERT INTO public.orders VALUES (2)");
    }

    static String now() {
        return Instant.now().toString();
    }

    private void start(TestNode node) throws IOException {
        node.writeConfig(
                TestRepository.withBackups(
                        UserSettings.applied(layout, edit.apply(cluster.yaml(node)), node.dir),
                        node));
        node.start();
    }

    /** Runs {@code kumkictl restore --force}, which has no time limit of its own. */
    String restore(int exitCode, String... options) throws Exception {
        return output(begin(exitCode, options));
    }

    FutureTask<String> begin(int exitCode, String... options) {
        FutureTask<String> command =
                new FutureTask<>(() -> ctl.exits(exitCode, "restore --force", options));
        Thread.ofPlatform().daemon().start(command);
        return command;
    }

    String output(FutureTask<String> command) throws Exception {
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

    /** Waits until every running member has exactly these rows. */
    void awaitRows(String rows) throws SQLException {
        TestNode primary = cluster.awaitLeader(LIMIT);
        for (TestNode node : cluster.nodes) {
            if (node.agentLives()) {
                node.awaitReplayOf(primary);
                assertThat(
                                node.query(
                                        "SELECT string_agg(n::text, ',' ORDER BY n) FROM public.orders"))
                        .as("the rows on " + node.name)
                        .isEqualTo(rows);
            }
        }
    }

    void awaitSynchronous() {
        await(
                "a synchronous standby",
                () -> cluster.states().containsValue("sync_standby streaming"));
    }

    void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }

    static Path shelf(TestNode node) throws IOException {
        return Path.of(node.data().toRealPath() + ".kumki-restore");
    }

    @Override
    public void close() {
        cluster.close();
    }
}
