package io.kumki.image;

import static io.kumki.image.Containers.ended;
import static io.kumki.image.Containers.healthy;
import static io.kumki.image.Containers.sql;
import static io.kumki.image.Containers.until;
import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Containers as a restricted pod has them: another user, a read-only root, a volume of root. */
class RestrictedIT {

    private static final String NAME = Docker.RUN + "-restricted";
    private static final String VOLUME = "-v " + NAME + ":/var/lib/postgresql";
    private static final String READ_ONLY = " --read-only --tmpfs /var/run/postgresql";
    private static final String PASSWORD = "POSTGRES_PASSWORD=p";

    @RegisterExtension final Containers containers = new Containers(NAME);

    @Test
    void aPodIsReplacedInMaintenanceMode() {
        String options = VOLUME + READ_ONLY + " --user 1234:1234";
        String variables = PASSWORD + " FORCE_SSL=true";
        String first = healthy(containers.run("a", options, variables, ""));
        sql(first, "postgres", "CREATE TABLE t AS SELECT 7 AS n");
        assertThat(docker("logs", first)).doesNotContain("Read-only file system", "--tmpfs");
        docker("exec", first, "kumkictl", "pause", "--wait");

        docker("stop", "-t", "60", first);

        assertThat(docker("wait", first)).isEqualTo("0");
        assertThat(asRoot("pg_controldata /volume/data"))
                .containsPattern("cluster state: +shut down\n");

        asRoot("chmod -R g+rwX /volume"); // as fsGroup does
        String second = containers.run("b", options, variables + " PGPASSWORD=other", "");
        until(
                second,
                "maintenance mode",
                () -> docker("logs", second).contains("maintenance mode"));
        assertThat(Docker.tryDocker("exec", second, "pg_isready").output()).contains("no response");
        docker("exec", second, "kumkictl", "resume");

        assertThat(sql(healthy(second), "host=b password=p sslmode=require", "SELECT n FROM t"))
                .isEqualTo("7");
        assertThat(docker("logs", second))
                .contains("changed the key's mode", "PGPASSWORD: differs");
    }

    @Test
    void aVolumeThatCannotBeTheDataDirectoryGetsARemedy() {
        asRoot("mkdir -m 700 /volume/lost+found; chown 0:999 /volume; chmod 2775 /volume");
        assertThat(ended(containers.run("a", VOLUME + "/data", PASSWORD, "")))
                .contains("mount it at /var/lib/postgresql instead");

        asRoot("chown 999 /volume");
        assertThat(ended(containers.run("b", VOLUME + "/data", PASSWORD, "")))
                .contains("lost+found: mount the volume at /var/lib/postgresql instead")
                .doesNotContain("etcd stopped answering", "RejectedExecutionException");
    }

    @Test
    void theDirectoriesThatAReadOnlyContainerNamesAreEnoughForBackups() {
        String forBackups = " --tmpfs /tmp --tmpfs /var/log/pgbackrest";
        assertThat(ended(containers.run("a", VOLUME + " --read-only", PASSWORD, "")))
                .contains("add --tmpfs /var/run/postgresql", forBackups);

        String node =
                containers.run(
                        "b",
                        VOLUME + READ_ONLY + forBackups + " -v /var/lib/pgbackrest",
                        PASSWORD + " BACKUP_ENABLED=true",
                        "");
        until(node, "a backup", () -> docker("logs", node).contains("the backup is complete"));
    }

    private static String asRoot(String script) {
        return docker(
                "run",
                "--rm",
                "--network=none",
                "--user=0",
                "--volume=" + NAME + ":/volume",
                Docker.IMAGE,
                "sh",
                "-ec",
                script);
    }
}
