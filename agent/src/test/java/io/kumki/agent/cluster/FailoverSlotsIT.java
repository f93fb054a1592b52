package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestCluster.DCS_PARAMETERS;
import static io.kumki.agent.cluster.TestCluster.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.NewestPrograms;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code manage_synchronized_standby_slots} with a failover slot of PostgreSQL 17. */
class FailoverSlotsIT {

    private static final Path PROGRAMS = NewestPrograms.EARLIER.resolve("17");
    private static final String SLOTS = "SHOW synchronized_standby_slots";
    private static final String QUERY_CANCELED = "57014";

    private final Set<Integer> consumed = new TreeSet<>();
    private TestCluster cluster;

    @ParameterizedTest
    @ValueSource(strings = {"true", "quorum"})
    void theConsumerOutlastsADeadStandbyAndMissesNothingInAFailover(String mode) throws Exception {
        assumeTrue(
                Files.exists(PROGRAMS.resolve("complete")),
                "NOT TESTED: run tools/deps/fetch-upgrade-programs 17");
        // one run names the setting, and the other has its default
        boolean named = mode.equals("quorum");
        String settings =
                (named ? "manage_synchronized_standby_slots: true\n" : "")
                        + "synchronous_mode: "
                        + mode;
        try (TestCluster three =
                TestCluster.prepare(3, new TestCluster.Settings(20, 1, 5, settings, ""))) {
            cluster = three;
            TestNode primary = start(named);
            List<TestNode> synchronous = awaitSynchronous(primary, mode.equals("quorum") ? 2 : 1);
            TestNode dead = synchronous.getFirst();
            TestNode successor =
                    cluster.others(primary).stream()
                            .filter(node -> node != dead)
                            .findFirst()
                            .orElseThrow();
            createSlot(primary, successor);

            cluster.killAndExpire(dead);
            await(
                    "the other standby in the key sync",
                    () ->
                            primary.query(SLOTS).equals(successor.name)
                                    && inSyncKey(successor)
                                    && !inSyncKey(dead));
            primary.execute("INSERT INTO rows VALUES (1)");
            consume(primary, "0");
            assertThat(consumed).containsExactly(1);

            doesNotOvertake(primary, successor);

            primary.execute("INSERT INTO rows VALUES (3)");
            cluster.killAndExpire(primary);
            assertThat(cluster.awaitLeaderOtherThan(primary, HEALTHY)).isSameAs(successor);
            successor.execute("INSERT INTO rows VALUES (4)");
            consume(successor, "0");
            assertThat(consumed).containsExactly(1, 2, 3, 4);

            successor.send("PATCH", "/config", "{\"synchronous_mode_strict\": true}");
            await("strict mode", () -> !successor.query(SLOTS).isEmpty());
            assertConsumerWaits(successor, 5);

            String own = "{\"parameters\": {\"synchronized_standby_slots\": \"n1,n2,n3\"}}";
            successor.send(
                    "PATCH",
                    "/config",
                    named
                            ? "{\"manage_synchronized_standby_slots\": false}"
                            : "{\"postgresql\": " + own + "}");
            await(
                    "the user's value",
                    () -> successor.query(SLOTS).equals(names(cluster.others(successor))));
        }
    }

    private TestNode start(boolean withOwnList) {
        for (TestNode node : cluster.nodes) {
            node.edit(file ->
                    file.set("postgresql.bin_dir", PROGRAMS + "/bin")
                            .set(DCS_PARAMETERS + ".wal_level", "logical")
                            .set(DCS_PARAMETERS + ".hot_standby_feedback", "on")
                            .set(DCS_PARAMETERS + ".sync_replication_slots", "on"));
            if (withOwnList) {
                node.edit(file ->
                        file.set(DCS_PARAMETERS + ".synchronized_standby_slots", "'n1,n2,n3'"));
            }
            node.start();
        }
        cluster.awaitHealthy();
        return cluster.leader();
    }

    private List<TestNode> awaitSynchronous(TestNode primary, int count) {
        return Await.value(
                "the slots of the synchronous standbys",
                HEALTHY,
                () -> {
                    List<TestNode> named =
                            cluster.others(primary).stream().filter(this::inSyncKey).toList();
                    return named.size() == count && primary.query(SLOTS).equals(names(named))
                            ? Optional.of(named)
                            : Optional.empty();
                },
                cluster::describe);
    }

    /** PostgreSQL keeps a copy only after the slot has moved past the standby's position. */
    private void createSlot(TestNode primary, TestNode standby) throws SQLException {
        primary.execute("CREATE TABLE rows (id int)");
        primary.execute(
                "SELECT pg_create_logical_replication_slot('feed', 'test_decoding', failover => true)");
        await(
                "a lasting copy of the slot",
                () -> {
                    primary.execute("SELECT pg_log_standby_snapshot()");
                    consume(primary, "0");
                    return standby.query(
                                    "SELECT synced AND NOT temporary FROM pg_replication_slots WHERE slot_name = 'feed'")
                            .equals("t");
                });
    }

    private void doesNotOvertake(TestNode primary, TestNode standby) throws SQLException {
        long receiver = Long.parseLong(standby.query("SELECT pid FROM pg_stat_wal_receiver"));
        TestNode.signal("STOP", receiver);
        try {
            assertConsumerWaits(primary, 2);
        } finally {
            TestNode.signal("CONT", receiver);
        }
    }

    private void assertConsumerWaits(TestNode primary, int row) throws SQLException {
        primary.execute("SET synchronous_commit = local; INSERT INTO rows VALUES (" + row + ")");

        assertThatThrownBy(() -> consume(primary, "1s"))
                .isInstanceOfSatisfying(
                        SQLException.class,
                        e -> assertThat(e.getSQLState()).isEqualTo(QUERY_CANCELED));
    }

    private void consume(TestNode node, String timeout) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("SET statement_timeout = '" + timeout + "'");
            try (ResultSet changes =
                    statement.executeQuery(
                            "SELECT split_part(data, ']:', 2)::int FROM pg_logical_slot_get_changes('feed', NULL, NULL) WHERE data LIKE 'table public.rows:%'")) {
                while (changes.next()) {
                    consumed.add(changes.getInt(1));
                }
            }
        }
    }

    private boolean inSyncKey(TestNode node) {
        return cluster.etcd
                .ctl("get", "/service/it/sync", "--print-value-only")
                .contains(node.name);
    }

    private static String names(List<TestNode> nodes) {
        return nodes.stream().map(node -> node.name).collect(Collectors.joining(","));
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, HEALTHY, condition, cluster::describe);
    }
}
