package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.InstalledPostgres;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An adoption, a password rotation and rolling restarts in a synchronous cluster, under pgbench
 * through the poolers.
 */
@Tag("smoke")
class RoutineIT {
    private static final String NEXT = "next-Secr3t";
    private static final Duration LIMIT = Duration.ofSeconds(45);
    private final TestCluster cluster =
            TestCluster.prepare(
                    3, new TestCluster.Settings(30, 2, 5, "synchronous_mode: true", ""));
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final TestNode first = cluster.nodes.get(0);
    private final TestNode second = cluster.nodes.get(1);

    /** It is down during the rotation, so no client uses its pooler. */
    private final TestNode absent = cluster.nodes.get(2);

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void noClientNotices() throws Exception {
        LivedIn shop = start();
        long rows;
        try (Pgbench load = poolers.pgbench(2)) {
            refusesDifferentPasswords();
            rotates();
            shop.assertUnchangedAfter("a password rotation", first);
            raisesLimit();
            shop.assertAfter(
                    "a switchover", cluster.awaitLeader(LIMIT), LivedIn.ONLY_ON_THE_PRIMARY);
            raisesAndLowersLimits();
            stopsAtRefusedValue();
            rows = load.finish().assertNoClientNoticed().transactions();
        }
        assertThat(UpgradeCluster.pooledRows(cluster.awaitLeader(LIMIT))).isEqualTo(rows);
        for (TestNode node : cluster.nodes) {
            assertThat(node.logText()).doesNotContain(NEXT, TestNode.PASSWORD, "SCRAM-SHA-256$");
            assertThat(node.data().resolve("pgsql_tmp.kumki-passwords")).doesNotExist();
        }
    }

    private LivedIn start() throws Exception {
        LivedIn shop = livesWithoutAnAgent();
        for (TestNode node : cluster.nodes) {
            node.writeConfig(LivedIn.withTablespace(cluster.yaml(node), node));
            node.set("postgresql.authentication.superuser.next_password", NEXT);
            node.set("postgresql.authentication.rewind.next_password", NEXT);
            node.set(TestCluster.DCS_PARAMETERS + ".wal_retrieve_retry_interval", 500);
            Files.writeString(secret(node), node.equals(second) ? NEXT + "-mistyped" : NEXT);
            node.environment(
                    Map.of("KUMKI_REPLICATION_NEXT_PASSWORD_FILE", secret(node).toString()));
            if (!node.equals(absent)) {
                poolers.enable(node, "hold_timeout: 40");
            }
            node.start();
            cluster.awaitLeader(LIMIT);
        }
        cluster.awaitHealthy();
        poolers.createApplication();
        shop.assertUnchangedAfter("an adoption", first);
        assertThat(first.json("/config").toString()).doesNotContain("Secr3t");
        ctl(0, "restart it n1");
        cluster.awaitHealthy();
        shop.assertUnchangedAfter("a restart", first);
        return shop;
    }

    /** The first member's data comes from a plain server, which is then stopped. */
    private LivedIn livesWithoutAnAgent() throws Exception {
        UserSettings.prepare(Set.of(UserSettings.TABLESPACE), first);
        Path password = Files.writeString(first.dir.resolve("password"), TestNode.PASSWORD);
        program(
                "initdb",
                "--no-sync",
                "--data-checksums",
                "--encoding=UTF8",
                "--auth=scram-sha-256",
                "--username=postgres",
                "--pwfile=" + password);
        program(
                "pg_ctl",
                "start",
                "--log=" + first.dir.resolve("plain.log"),
                "-o",
                "-F -k '' -c wal_level=logical -c max_prepared_transactions=2 -c max_connections=50 -p "
                        + first.pgPort);
        try {
            first.execute("CREATE TABLESPACE space LOCATION '" + first.dir.resolve("space") + "'");
            first.execute(
                    "CREATE ROLE replicator LOGIN REPLICATION PASSWORD '%1$s'; CREATE ROLE rewinder LOGIN PASSWORD '%1$s'"
                            .formatted(TestNode.PASSWORD));
            return new LivedIn(first);
        } finally {
            program("pg_ctl", "stop");
        }
    }

    private void program(String name, String... arguments) {
        Tools.Result result =
                Tools.run(
                        LIMIT,
                        Tools.with(
                                List.of(
                                        "env",
                                        "PGDATA=" + first.data(),
                                        InstalledPostgres.BIN + "/" + name),
                                arguments));
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    private void refusesDifferentPasswords() throws Exception {
        assertThat(ctl(1, "passwords rotate"))
                .contains("n2 can't take part", "next_password of replicator differs");
        Files.writeString(secret(second), NEXT);
        TestNode.signal("HUP", second.agentPid());
    }

    private void rotates() throws Exception {
        absent.stop();
        cluster.etcd.expireLeaseOf("/service/it/members/n3");
        first.execute(
                "ALTER ROLE postgres SET log_statement = 'ddl'; ALTER ROLE postgres SET log_transaction_sample_rate = 1");
        String receiver = second.query("SELECT pid FROM pg_stat_wal_receiver");

        assertThat(ctl(0, "passwords rotate"))
                .contains("postgres, replicator, rewinder", "The passwords are changed")
                .doesNotContain("Keep both");

        cluster.nodes.forEach(node -> node.password = NEXT);
        first.execute("ALTER ROLE postgres RESET log_transaction_sample_rate");
        assertThat(cluster.etcd.ctl("get", "--prefix", "/"))
                .contains("password-rotation")
                .doesNotContain(NEXT, TestNode.PASSWORD, "SCRAM-SHA-256$");
        String poolerLogin = "SELECT xmin FROM pg_authid WHERE rolname = 'kumki_pooler'";
        // it will lead, and only a leader with a pooler holds the clients
        poolers.enable(absent, "hold_timeout: 40");
        absent.start();
        cluster.awaitHealthy();
        String version = first.query(poolerLogin);
        first.killAgent();
        first.start();
        cluster.awaitHealthy();
        poolers.awaitLeadingTo(first);
        assertThat(first.query(poolerLogin))
                .as("a new agent leaves the pooler's password alone")
                .isEqualTo(version);
        assertThat(second.query("SELECT pid FROM pg_stat_wal_receiver")).isEqualTo(receiver);
        for (String role : List.of("postgres", "replicator", "rewinder")) {
            assertThatThrownBy(() -> second.connect(role, TestNode.PASSWORD).close())
                    .isInstanceOfSatisfying(
                            SQLException.class,
                            e -> assertThat(e.getSQLState()).isEqualTo("28P01"));
        }
    }

    private void raisesLimit() throws Exception {
        ctl(0, "edit-config -p max_connections=60");
        assertThat(ctl(0, "restart --rolling"))
                .contains(
                        LivedIn.UNLOGGED_WARNING,
                        LivedIn.SLOT_WARNING,
                        "max_connections: 50 -> 60",
                        "Switching over from n1",
                        "Restarted n1, n2, n3");
        assertThat(first.leads()).isFalse();
        assertAllHave("max_connections", "60");
        for (TestNode node : List.of(first, second)) {
            try (Connection client = poolers.connect(node)) {
                assertThat(TestPoolers.query(client, "SELECT 1")).isEqualTo("1");
            }
        }
    }

    private void raisesAndLowersLimits() throws Exception {
        ctl(0, "edit-config -p max_connections=45 -p max_locks_per_transaction=160");
        assertThat(ctl(0, "restart --rolling --pending"))
                .containsSubsequence(
                        "Restarting the standby",
                        "Restarting the leader",
                        "Restarting the standby");
        assertThat(cluster.awaitLeader(LIMIT).logText()).contains("the poolers hold their clients");
        assertAllHave("max_connections", "45");
        assertAllHave("max_locks_per_transaction", "160");
    }

    private void stopsAtRefusedValue() throws Exception {
        ctl(0, "edit-config -p shared_preload_libraries=missing");
        assertThat(ctl(1, "restart --rolling --pending"))
                .containsOnlyOnce("Restarting the")
                .contains("doesn't start with shared_preload_libraries=missing");
    }

    private void assertAllHave(String parameter, String value) throws SQLException {
        for (TestNode node : cluster.nodes) {
            assertThat(node.query("SHOW " + parameter)).as(node.name).isEqualTo(value);
            assertThat(node.json("/patroni").path("pending_restart").asBoolean())
                    .as(node.name)
                    .isFalse();
        }
    }

    private static Path secret(TestNode node) {
        return node.dir.resolve("next-password");
    }

    /** A procedure's own time limits are too long for a test. */
    private String ctl(int exitCode, String words) throws Exception {
        FutureTask<String> command =
                new FutureTask<>(() -> new InProcessCtl(first).exits(exitCode, words, "--force"));
        Thread.ofPlatform().daemon().start(command);
        try {
            Await.until(
                    "the end of " + words,
                    LIMIT,
                    command::isDone,
                    () -> first.json("/procedure") + cluster.describe());
            return command.get();
        } finally {
            command.cancel(true);
        }
    }
}
