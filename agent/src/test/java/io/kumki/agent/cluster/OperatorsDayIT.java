package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What operators do on ordinary days, while a client writes. No step may lose an acknowledged row,
 * in any mode, or leave a gap in the WAL archive. {@code make test-all ONLY=day} runs the whole
 * day.
 */
@Tag("timed")
class OperatorsDayIT {

    /** {@code all}, or layouts separated by commas. Without it, only the short selection runs. */
    private static final String LAYOUTS = "kumki.day";

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private static final int TTL_SECONDS = 8;

    /** Positions in {@link #byRole}, so 0 is the leader. */
    private static final List<String> ORDERS = List.of("210", "012", "120", "021", "201", "102");

    enum Layout {
        SINGLE(1, "false"),
        ASYNC(3, "false"),
        SYNC(3, "true"),
        QUORUM(3, "quorum");

        final int members;
        final String mode;

        Layout(int members, String mode) {
            this.members = members;
            this.mode = mode;
        }
    }

    private Layout layout;
    private TestCluster cluster;
    private TestRepository repository;
    private InProcessCtl ctl;
    private RowWriter writer;
    private String firstBackup;

    static Stream<Layout> layouts() {
        String asked = System.getProperty(LAYOUTS).toUpperCase(Locale.ROOT);
        return asked.equals("ALL")
                ? Stream.of(Layout.values())
                : Stream.of(asked.split(",", -1)).map(Layout::valueOf);
    }

    @Test
    void aShortDay() throws Exception {
        begin(Layout.SYNC);
        step("a slow archive", this::slowArchive);
        step("stop and start 012", () -> stopAndStartAll("012"));
        step("an empty etcd", this::replaceEtcd);
        step("no repository", this::loseRepository);
        checkMembersAndBackup();
    }

    @ParameterizedTest
    @MethodSource("layouts")
    @Tag("manual")
    void aWholeDay(Layout chosen) throws Exception {
        begin(chosen);
        // standbys wait for a ttl or two, and a busy machine starts members slowly
        setTtl(60);
        for (String order : layout == Layout.SINGLE ? List.of("0") : ORDERS) {
            step("stop and start " + order, () -> stopAndStartAll(order));
            assertThat(cluster.nodes)
                    .as(() -> "rewound members: " + cluster.describe())
                    .noneMatch(node -> node.logText().contains("pg_rewind started"));
        }
        setTtl(TTL_SECONDS);
        for (TestNode node : byRole().reversed()) {
            step("restart the server of " + node.name, () -> restartServer(node));
            step("restart the agent of " + node.name, () -> stopAndStart(List.of(node)));
        }
        step("a slow archive", this::slowArchive);
        if (layout == Layout.SINGLE) {
            assertThat(leader().query("SELECT count(*) FROM scratch"))
                    .as("rows of an unlogged table")
                    .isEqualTo("1");
        }
        step("an empty etcd", this::replaceEtcd);
        step("no repository", this::loseRepository);
        checkMembersAndBackup();
    }

    private void begin(Layout chosen) throws Exception {
        layout = chosen;
        cluster =
                TestCluster.prepare(
                        layout.members,
                        new TestCluster.Settings(
                                TTL_SECONDS, 1, 3, "synchronous_mode: " + layout.mode, ""));
        repository = new TestRepository(cluster);
        ctl = new InProcessCtl(cluster.nodes.getFirst());
        step(
                "the first start in " + cluster.home(),
                () -> {
                    cluster.nodes.forEach(TestNode::start);
                    TestNode leader = leader();
                    await(
                            "a backup",
                            () -> leader.json("/patroni").path("backup").has("last_success"));
                    firstBackup = repository.latestBackup();
                    leader.execute(
                            "CREATE TABLE rows (id bigint PRIMARY KEY); CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n");
                    writer = new RowWriter(cluster.nodes);
                });
    }

    @AfterEach
    void end() throws IOException {
        try (TestCluster _ = cluster;
                RowWriter _ = writer) {
            if (repository != null) {
                repository.repair();
            }
        }
    }

    /** After each step the cluster must become healthy by itself, and have every row. */
    private void step(String name, TestRestore.Step action) throws Exception {
        long began = System.nanoTime();
        System.out.println(layout + ": " + name);
        action.run();
        cluster.awaitHealthy();
        if (layout == Layout.SYNC || layout == Layout.QUORUM) {
            await(
                    "a synchronous standby",
                    () -> cluster.states().values().stream().anyMatch(OperatorsDayIT::synchronous));
        }
        awaitWrites();
        assertThat(writer.missingOn(leader()))
                .as(() -> "lost rows after " + name + ": " + cluster.describe())
                .isEmpty();
        System.out.printf(
                "%s: done after %d s%n",
                layout, Duration.ofNanos(System.nanoTime() - began).toSeconds());
    }

    private void setTtl(int seconds) {
        ctl.exits(0, "edit-config --force -s ttl=" + seconds);
    }

    private void stopAndStartAll(String order) {
        List<TestNode> members = byRole();
        stopAndStart(order.chars().mapToObj(digit -> members.get(digit - '0')).toList());
    }

    /** As a loop over {@code systemctl} does, which doesn't wait for a leader. */
    private void stopAndStart(List<TestNode> members) {
        for (TestNode node : members) {
            assertThat(node.stop()).as(node::logTail).isZero();
            assertThat(node.postmaster()).as(node::logTail).isEmpty();
        }
        for (TestNode node : members) {
            node.start();
            await("the agent of " + node.name, () -> node.status("/liveness") != 0);
        }
    }

    private void restartServer(TestNode node) {
        TestNode leader = leader();
        long before = node.postmaster().orElseThrow();
        ctl.exits(0, "restart --force " + node.name);
        assertThat(node.postmaster().orElseThrow()).isNotEqualTo(before);
        assertThat(leader()).isSameAs(leader);
    }

    private void slowArchive() throws Exception {
        TestNode former = leader();
        repository.slowDown();
        stopPrimaryWithDueSegments();
        long due = Math.max(0, TestRepository.dueSegments(former) - 2);
        await("two more segments in the archive", () -> TestRepository.dueSegments(former) <= due);
        repository.repair();
    }

    private void loseRepository() throws Exception {
        repository.takeAway();
        stopPrimaryWithDueSegments();
        awaitWrites();
        repository.repair();
        cluster.awaitHealthy();
        // the check fails until the former primary has archived its backlog
        Await.untilAsserted(
                "a passed backup check",
                LIMIT,
                () -> ctl.exits(0, "backup check"),
                cluster::describe);
    }

    /** A switchover, or a restart of the only server. */
    private void stopPrimaryWithDueSegments() throws Exception {
        TestNode former = leader();
        // enough to outlast a switchover
        int segments = layout == Layout.SINGLE ? 5 : 25;
        await(
                "segments that wait for the archive",
                () -> {
                    former.execute(
                            "SELECT pg_logical_emit_message(false, 'day', ''), pg_switch_wal() FROM generate_series(1, 9)");
                    return TestRepository.dueSegments(former) >= segments;
                });
        if (layout == Layout.SINGLE) {
            restartServer(former);
            return;
        }
        TestNode candidate = byRole().get(1);
        ctl.exits(0, "switchover --force --candidate " + candidate.name);
        assertThat(candidate.query("SELECT pg_is_in_recovery()"))
                .as(cluster::describe)
                .isEqualTo("f");
    }

    private void replaceEtcd() {
        TestNode former = leader();
        cluster.etcd.kill(0);
        await(
                "failsafe mode",
                () -> former.json("/patroni").path("failsafe_mode_is_active").asBoolean());
        cluster.etcd.restartEmpty();
        await("a leader key", () -> !cluster.etcd.ctl("get", "/service/it/leader").isBlank());
    }

    private void checkMembersAndBackup() throws Exception {
        writer.stop();
        for (TestNode node : cluster.nodes) {
            await("all rows on " + node.name, () -> writer.missingOn(node).isEmpty());
        }
        leader().execute("SELECT pg_switch_wal()");
        repository.awaitArchived();
        TestNode copy = new TestNode("restored", cluster.home());
        try {
            repository.restore(firstBackup, copy);
            assertThat(writer.missingOn(copy).size())
                    .as(() -> "rows that the restored first backup lacks: " + copy.logTail())
                    .isZero();
        } finally {
            copy.end();
        }
        System.out.printf("%s: restored all %d rows%n", layout, writer.acknowledgedRows());
    }

    /** The leader, then synchronous standbys, then the others. */
    private List<TestNode> byRole() {
        TestNode leader = leader();
        Map<String, String> states = cluster.states();
        List<TestNode> members = new ArrayList<>(cluster.others(leader));
        members.sort(
                Comparator.comparing(node -> !synchronous(states.getOrDefault(node.name, ""))));
        members.addFirst(leader);
        return members;
    }

    private static boolean synchronous(String state) {
        return state.matches("(sync|quorum)_standby streaming");
    }

    private TestNode leader() {
        return cluster.awaitLeader(LIMIT);
    }

    private void awaitWrites() {
        int before = writer.acknowledgedRows();
        await("new rows", () -> writer.acknowledgedRows() > before + 10);
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }
}
