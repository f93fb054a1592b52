package io.kumki.image;

import static io.kumki.image.Containers.healthy;
import static io.kumki.image.Containers.sql;
import static io.kumki.image.Containers.until;
import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What a container can use besides the server: the default extensions, and the host's watchdog. */
class AdditionsIT {

    private static final String GROUP = "4321";

    @RegisterExtension final Containers containers = new Containers(Docker.RUN + "-additions");

    @Test
    void bothOutputPluginsDecodeAndRepackRewritesATable() {
        String node =
                healthy(
                        containers.run(
                                "a",
                                "--shm-size=128m",
                                "POSTGRES_PASSWORD=p WAL_LEVEL=logical",
                                ""));
        sql(node, "postgres", "CREATE EXTENSION pg_repack; CREATE TABLE t (word text PRIMARY KEY)");
        sql(
                node,
                "postgres",
                "SELECT pg_create_logical_replication_slot(p, p) FROM unnest('{wal2json,decoderbufs}'::name[]) p");
        sql(node, "postgres", "INSERT INTO t VALUES ('changed')");

        for (String plugin : List.of("wal2json", "decoderbufs")) {
            assertThat(
                            sql(
                                    node,
                                    "postgres",
                                    "SELECT encode(data, 'escape') FROM pg_logical_slot_get_binary_changes('%s', NULL, NULL)"
                                            .formatted(plugin)))
                    .contains("word", "changed");
        }

        String file = "SELECT pg_relation_filenode('t')";
        String before = sql(node, "postgres", file);
        docker("exec", node, "pg_repack", "--table=t", "postgres");
        assertThat(sql(node, "postgres", file)).isNotEqualTo(before);
        assertThat(sql(node, "postgres", "TABLE t")).isEqualTo("changed");
    }

    /** The device has the numbers of /dev/null. It can be opened, but answers no ioctl. */
    @Test
    void theDevicesGroupLetsTheAgentOpenAWatchdogOfRoot(@TempDir Path directory) {
        String device = directory.resolve("watchdog").toString();
        Programs.output(
                Duration.ofSeconds(30),
                Map.of(),
                List.of(
                        "docker",
                        "run",
                        "--rm",
                        "--network=none",
                        "-v",
                        directory + ":" + directory,
                        Docker.TOOLS,
                        "sh",
                        "-ec",
                        "mknod -m 660 $0 c 1 3; chgrp " + GROUP + " $0",
                        device));
        String options = "--device " + device + ":/dev/watchdog";
        String variables = "POSTGRES_PASSWORD=p KUMKI_WATCHDOG_MODE=required";

        String denied = containers.run("denied", options, variables, "");
        String admitted =
                containers.run("admitted", options + " --group-add " + GROUP, variables, "");

        until(
                denied,
                "the remedy",
                () -> docker("logs", denied).contains("--group-add with the device's group"));
        until(
                admitted,
                "the first ioctl",
                () -> docker("logs", admitted).contains("Inappropriate ioctl"));
    }
}
