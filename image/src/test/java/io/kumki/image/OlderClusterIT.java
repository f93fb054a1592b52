package io.kumki.image;

import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster from the files and the image of 0.5.0 stays as it is, until it adopts the new defaults.
 */
@Tag("cluster")
class OlderClusterIT {
    private static final String UP =
            "cd ..; " + ComposeProject.OLD_COMPOSE + " -f compose/ha.yml up -d";

    private final ComposeProject cluster;
    private final ProxyWriter writer = new ProxyWriter();

    OlderClusterIT() throws IOException {
        cluster = new ComposeProject("older", "ha.yml");
    }

    @BeforeAll
    static void engine() {
        Docker.assumeEngine();
    }

    @Test
    void itKeepsItsDataPortsModeAndApi() throws IOException {
        try (cluster) {
            cluster.checkOut(ComposeProject.RELEASE_0_5);
            cluster.type("echo s3cret >secrets/replication_password");
            cluster.environment.put("KUMKI_IMAGE", "kumki-release:" + ComposeProject.RELEASE_0_5);
            up();
            sql("CREATE TABLE rows (id bigint PRIMARY KEY); INSERT INTO rows VALUES (0)");
            String before = appearance();

            cluster.pull();
            up();
            assertThat(appearance()).as("with the new files").isEqualTo(before);

            List<String> containers = cluster.running();
            assertThat(cluster.prepare()).contains("has the edition 0.5");
            cluster.type(UP);
            assertThat(cluster.running()).as("with the record").isEqualTo(containers);

            cluster.environment.put("KUMKI_IMAGE", Docker.IMAGE);
            up();
            assertThat(appearance()).as("with the new image").isEqualTo(before);

            aStoppedLeaderHandsOver();
            itAdoptsTheNewDefaults();
        } finally {
            writer.stop();
        }
    }

    private void aStoppedLeaderHandsOver() {
        String leader = cluster.container(cluster.ctl("dsn 2>/dev/null | grep -o 'node[0-9]'"));
        writer.start(cluster.port("haproxy", 5000), "postgres", ComposeProject.PASSWORD);
        writer.awaitMoreRows();

        docker("stop", "-t", "60", leader);

        assertThat(docker("inspect", "-f", "{{.State.ExitCode}}", leader)).isEqualTo("0");
        // the lease would keep the key for 20 s or more
        assertThat(cluster.compose("exec -T etcd1 etcdctl get /service/demo/leader"))
                .doesNotContain(docker("inspect", "-f", "{{.Config.Hostname}}", leader));
        writer.awaitMoreRows();
        writer.stop();
        docker("start", leader);
        cluster.ctl("wait --members 3");
    }

    private void itAdoptsTheNewDefaults() throws IOException {
        assertThat(cluster.refused("./prepare --no-build --new-defaults"))
                .contains("the cluster runs");
        String steps =
                Files.readString(ComposeProject.TOP.resolve("CHANGELOG.md"))
                        .split("(?s)### New defaults for compose.*?```bash\n", 2)[1]
                        .split("```", 2)[0];

        cluster.type("cd ..\n" + steps.replace("/prepare", "/prepare --no-build"));

        Await.until(
                "a doctor without warnings",
                Duration.ofMinutes(2),
                Duration.ofSeconds(5),
                () -> cluster.ctl("doctor").contains("every synchronous commit"),
                () -> cluster.ctl("doctor || true"));
        assertThat(sql("TABLE rows").lines()).containsAll(writer.acknowledgedRows());
        assertThat(cluster.refused("KUMKI_DEFAULTS= docker compose run --rm --no-deps etcd1"))
                .as("the outdated keys must not return")
                .contains("this cluster uses defaults.yml");
    }

    private void up() {
        cluster.type(UP);
        cluster.ctl("wait --members 3");
        Await.until(
                "a primary behind HAProxy",
                Duration.ofMinutes(1),
                () -> sql("SELECT pg_is_in_recovery()").equals("f"),
                () -> cluster.lastLogs(20));
    }

    /** The services, HAProxy's ports, the rows, and the answer to a change without a password. */
    private String appearance() {
        return String.join(
                "\n",
                cluster.compose("ps --services | sort"),
                cluster.type(
                        "docker port " + cluster.container("haproxy") + " | cut -d / -f 1 | sort"),
                sql("TABLE rows"),
                sql("SHOW synchronous_standby_names"),
                cluster.type(
                        "curl -fsS -X PATCH -d '{\"ttl\": 31}' http://127.0.0.1:"
                                + cluster.port("node1", 8008)
                                + "/config"));
    }

    private String sql(String statement) {
        return cluster.type(
                "PGPASSWORD=%s psql -h 127.0.0.1 -p %d -U postgres -Atc '%s'"
                        .formatted(
                                ComposeProject.PASSWORD, cluster.port("haproxy", 5000), statement));
    }
}
