package io.kumki.image;

import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code compose/prepare} converts a cluster from the files and the image of 0.5.0. Its names,
 * rows, passwords and keys in etcd survive.
 */
@Tag("cluster")
class OlderClusterIT {
    private final ProxyWriter writer = new ProxyWriter();

    @BeforeAll
    static void engine() {
        Docker.assumeEngine();
    }

    @Test
    void aRunningClusterKeepsItsRowsAndKeys() throws IOException {
        try (ComposeProject cluster = new ComposeProject("older", "ha.yml")) {
            startOlder(cluster, "-f ha.yml up -d");
            cluster.ctl("wait --members 3");
            awaitPrimary(cluster);
            sql(cluster, "CREATE TABLE rows (id bigint PRIMARY KEY)");
            cluster.ctl("edit-config --force -s ttl=31");
            cluster.compose("exec -T etcd1 etcdctl put mine kept");
            writer.start(cluster.port("haproxy", 5000), "postgres", ComposeProject.PASSWORD);
            writer.awaitMoreRows();

            convert(cluster);
            writer.stop();
            cluster.type("env -u COMPOSE_PROJECT_NAME " + ComposeProject.OLD_COMPOSE + " up -d");
            cluster.ctl("wait --members 3");
            awaitPrimary(cluster);

            assertThat(sql(cluster, "TABLE rows").lines()).containsAll(writer.acknowledgedRows());
            assertThat(cluster.ctl("show-config")).contains("ttl: 31");
            assertThat(cluster.compose("exec -T etcd3 etcdctl get mine")).contains("kept");
            assertThat(cluster.compose("ps --services")).doesNotContain("pooler");
            assertThat(
                            cluster.type(
                                    "curl -s -o /dev/null -w %{http_code} --cacert secrets/ca.crt -X PATCH -d '{}' https://127.0.0.1:"
                                            + cluster.port("node1", 8008)
                                            + "/config"))
                    .isEqualTo("401");
            assertThat(cluster.type("./migrate " + cluster.name)).as("a second run").isEmpty();
            aStoppedLeaderHandsOver(cluster);
        } finally {
            writer.stop();
        }
    }

    /** Only etcd differs between the layouts, and the tests' image has no Citus. */
    @Test
    void theOneEtcdOfAStoppedCitusClusterKeepsItsKeys() throws IOException {
        try (ComposeProject cluster = new ComposeProject("older-citus", "citus.yml")) {
            startOlder(cluster, "-f citus.yml up -d etcd");
            cluster.compose(
                    "exec -T etcd etcdctl --dial-timeout 60s --command-timeout 60s put mine kept");
            cluster.type(
                    "docker compose -f citus.yml create coordinator1; docker compose -f citus.yml down");

            convert(cluster);
            cluster.compose("up -d etcd");

            assertThat(
                            cluster.compose(
                                    "exec -T etcd etcdctl --dial-timeout 60s --command-timeout 60s get mine"))
                    .contains("kept");
        }
    }

    @Test
    @Tag("manual")
    void aSingleNodeKeepsItsRowsAndKeys() throws IOException {
        try (ComposeProject cluster = new ComposeProject("older-single", "single.yml")) {
            String node = "exec -T node ";
            startOlder(cluster, "-f single.yml up -d");
            cluster.compose(node + "kumkictl wait --members 1");
            cluster.compose(node + "psql -c 'CREATE TABLE rows AS SELECT 7 AS id'");
            cluster.compose("exec -T etcd etcdctl put mine kept");

            convert(cluster);
            cluster.compose("up -d");
            cluster.compose(node + "kumkictl wait --members 1");

            assertThat(cluster.compose(node + "psql -Atc 'TABLE rows'")).isEqualTo("7");
            assertThat(cluster.compose("exec -T etcd etcdctl get mine")).contains("kept");
        }
    }

    private static void startOlder(ComposeProject cluster, String arguments) {
        cluster.checkOut(ComposeProject.RELEASE_0_5);
        cluster.type("echo s3cret >secrets/replication_password");
        cluster.environment.put("KUMKI_IMAGE", "kumki-release:" + ComposeProject.RELEASE_0_5);
        cluster.type(ComposeProject.OLD_COMPOSE + " " + arguments);
    }

    private static void convert(ComposeProject cluster) {
        cluster.environment.put("KUMKI_IMAGE", Docker.IMAGE);
        assertThat(cluster.prepare()).contains("migrate: converted etcd");
        assertThat(cluster.running()).isEmpty();
    }

    private void aStoppedLeaderHandsOver(ComposeProject cluster) {
        String leader = cluster.container(cluster.ctl("dsn 2>/dev/null | grep -o 'node[0-9]'"));
        writer.start(cluster.port("haproxy", 5000), "postgres", ComposeProject.PASSWORD);
        writer.awaitMoreRows();

        docker("stop", "-t", "60", leader);

        assertThat(docker("inspect", "-f", "{{.State.ExitCode}}", leader)).isEqualTo("0");
        // the lease would keep the key for 20 s or more
        assertThat(cluster.compose("exec -T etcd1 etcdctl get /service/demo/leader"))
                .doesNotContain(docker("inspect", "-f", "{{.Config.Hostname}}", leader));
        writer.awaitMoreRows();
    }

    private static void awaitPrimary(ComposeProject cluster) {
        Await.until(
                "a primary behind HAProxy",
                Duration.ofMinutes(1),
                () -> sql(cluster, "SELECT pg_is_in_recovery()").equals("f"),
                () -> cluster.lastLogs(20));
    }

    private static String sql(ComposeProject cluster, String statement) {
        return cluster.type(
                "PGPASSWORD=%s psql -h 127.0.0.1 -p %d -U postgres -Atc '%s'"
                        .formatted(
                                ComposeProject.PASSWORD, cluster.port("haproxy", 5000), statement));
    }
}
