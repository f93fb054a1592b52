package io.kumki.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster from the files and the image of the last release gets today's and goes back, while a
 * client writes.
 */
@Tag("manual")
class UpgradedClusterIT {
    private final ComposeProject cluster;
    private final ProxyWriter writer = new ProxyWriter();

    UpgradedClusterIT() throws IOException {
        cluster = new ComposeProject("upgraded", "ha.yml");
    }

    @BeforeAll
    static void engine() {
        Docker.assumeEngine();
    }

    @Test
    void itKeepsItsRowsSettingsAndSecrets() {
        try (cluster) {
            cluster.checkOut(ComposeProject.LAST_RELEASE);
            cluster.environment.put("KUMKI_IMAGE", "kumki-release:" + ComposeProject.LAST_RELEASE);
            cluster.type("./prepare --no-build; docker compose up -d");
            cluster.ctl("wait --members 3");
            awaitPrimary();
            sql("CREATE TABLE rows (id bigint PRIMARY KEY)");
            String before = appearance();
            List<String> nodes = nodes();

            cluster.pull();
            cluster.type("docker compose up -d");
            assertThat(cluster.refused("docker compose --env-file /dev/null -f ha.yml up -d"))
                    .contains("compose/.env is missing");
            cluster.type("./prepare --no-build; docker compose up -d");
            assertThat(nodes()).as("with the new files").isEqualTo(nodes);

            awaitPrimary();
            writer.start(
                    cluster.port("haproxy", 5002), "app", cluster.type("cat secrets/app_password"));
            writer.awaitMoreRows();
            cluster.environment.put("KUMKI_IMAGE", Docker.IMAGE);
            cluster.type("./replace-image");
            writer.awaitMoreRows();
            assertThat(nodes()).doesNotContainAnyElementsOf(nodes);
            assertThat(appearance()).isEqualTo(before);

            List<String> upgraded = nodes();
            cluster.environment.put("KUMKI_IMAGE", "kumki-release:" + ComposeProject.LAST_RELEASE);
            cluster.type("./replace-image");
            writer.awaitMoreRows();
            writer.stop();

            assertThat(nodes()).doesNotContainAnyElementsOf(upgraded);
            assertThat(sql("TABLE rows").lines()).containsAll(writer.acknowledgedRows());
            assertThat(appearance()).isEqualTo(before);
        } finally {
            writer.stop();
        }
    }

    private List<String> nodes() {
        return List.of(
                cluster.container("node1"), cluster.container("node2"), cluster.container("node3"));
    }

    private void awaitPrimary() {
        Await.until(
                "a primary behind HAProxy",
                Duration.ofMinutes(1),
                () -> sql("SELECT pg_is_in_recovery()").equals("f"),
                () -> cluster.lastLogs(20));
    }

    /**
     * The services, the files, the mode of replication, and the answer to a change without a
     * password.
     */
    private String appearance() {
        return String.join(
                "\n",
                cluster.compose("ps --services | sort"),
                cluster.type("cksum secrets/*"),
                cluster.ctl("show-config | grep -E '^(ttl|synchronous_mode|fast_failover):'"),
                cluster.type(
                        "curl -s -w %{http_code} --cacert secrets/ca.crt -X PATCH -d '{}' https://127.0.0.1:"
                                + cluster.port("node1", 8008)
                                + "/config"));
    }

    private String sql(String statement) {
        return cluster.type(
                "PGPASSWORD=$(cat secrets/app_password) psql -h 127.0.0.1 -p %d -U app -Atc '%s'"
                        .formatted(cluster.port("haproxy", 5000), statement));
    }
}
