package io.kumki.image;

import static io.kumki.image.Containers.healthy;
import static io.kumki.image.Containers.sql;
import static io.kumki.image.Containers.until;
import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.image.Programs.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Backups and restores in containers, with a repository in a shared volume. */
class BackupContainersIT {

    private static final String NAME = Docker.RUN + "-backup";
    private static final String REPOSITORY = "-v " + NAME + ":/var/lib/pgbackrest";
    private static final String BACKUPS =
            "POSTGRES_PASSWORD=p BACKUP_ENABLED=true PGBACKREST_COMPRESS_TYPE=lz4 PGBACKREST_REPO1_BUNDLE=y";

    @RegisterExtension final Containers containers = new Containers(NAME);

    @Test
    void theChosenStandbyTakesABackupThatRestoresBothMembers() {
        createSecrets();
        containers.startEtcd();
        String a = healthy(member("a", ""));
        awaitBackup(a);
        String b = healthy(member("b", reaches(2, "a")));
        until(a, "b to be chosen", () -> docker("logs", a).contains("the chosen standby takes"));
        until(b, "b to be ready", () -> docker("logs", b).contains("the chosen standby takes"));

        onlyMembersChangeTheCluster(a, b);
        theClustersAccessRulesApply(a, b);
        assertThat(kumkictl(a, "backup", "run")).contains("a backup on b", "is complete");
        assertThat(kumkictl(a, "backup", "check")).contains("b: pgBackRest reaches the primary");
        restoresBetweenTwoRows(a, b);
        until(
                a,
                "no lag",
                () -> kumkictl(a, "list", "--replay", "-f", "json").contains("\"Lag in s\": 0"));
    }

    @Test
    void aSingleServerOfAnotherUserGoesBackInTime() {
        String node =
                healthy(
                        containers.run(
                                "alone",
                                REPOSITORY
                                        + " --user 1000:1000 --tmpfs /var/lib/postgresql:uid=1000,gid=1000",
                                BACKUPS,
                                ""));
        awaitBackup(node);
        assertThat(kumkictl(node, "backup")).contains("| full |");
        restoresBetweenTwoRows(node);

        docker("exec", node, "test", "-e", "/var/lib/postgresql/data/kumki.single");
    }

    private static void onlyMembersChangeTheCluster(String a, String b) {
        String reload =
                "exec 3<>/dev/tcp/$0/8008; printf 'POST /reload HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3";
        assertThat(docker("exec", NAME + "-etcd", "bash", "-c", reload, "a"))
                .contains("403 Forbidden", "rest_members_only");
        assertThat(docker("exec", a, "bash", "-c", reload, "127.0.0.1")).contains("202 Accepted");
        assertThat(docker("exec", b, "bash", "-c", reload, "a")).contains("202 Accepted");
        until(
                a,
                "the refusal's line",
                () -> docker("logs", a).contains("action=POST /reload, result=403"));
    }

    /** The rules name neither the socket nor replication, which the later steps need. */
    private static void theClustersAccessRulesApply(String a, String b) {
        assertThat(
                        kumkictl(
                                a,
                                "edit-config",
                                "--force",
                                "-s",
                                "postgresql.pg_hba=[host postgres postgres samenet scram-sha-256]"))
                .doesNotContain("overrides");
        until(
                a,
                "the new rules",
                () ->
                        Docker.tryDocker(
                                        "exec",
                                        b,
                                        "psql",
                                        "-d",
                                        "host=a dbname=template1 password=p",
                                        "-c",
                                        "")
                                .output()
                                .contains("no pg_hba.conf entry"));
    }

    /** The first node is the leader. */
    private static void restoresBetweenTwoRows(String... nodes) {
        String leader = nodes[0];
        sql(leader, "postgres", "CREATE TABLE t AS SELECT 1 AS n");
        sql(leader, "postgres", "SELECT pg_sleep(1)"); // a backup's end is known in whole seconds
        String between = sql(leader, "postgres", "SELECT clock_timestamp()");
        sql(leader, "postgres", "INSERT INTO t VALUES (2)");

        kumkictl(leader, "restore", "--force", "--to-time", between);
        sql(leader, "postgres", "INSERT INTO t VALUES (4)");
        awaitSum("5", nodes);
        kumkictl(leader, "restore", "--force", "--undo");
        awaitSum("3", nodes);
        kumkictl(leader, "restore", "--force", "--confirm");
    }

    private static void awaitSum(String sum, String... nodes) {
        for (String node : nodes) {
            until(
                    healthy(node),
                    "the sum " + sum,
                    () -> sql(node, "postgres", "SELECT sum(n) FROM t").equals(sum));
        }
    }

    private static void awaitBackup(String node) {
        until(node, "a backup", () -> docker("logs", node).contains("the backup is complete"));
    }

    /** One self-signed certificate serves as CA, server and client. */
    private static void createSecrets() {
        docker(
                "run",
                "--rm",
                "--network",
                "none",
                "-v",
                NAME + ":/var/lib/pgbackrest",
                "-w",
                "/var/lib/pgbackrest",
                Docker.IMAGE,
                "sh",
                "-c",
                "echo phrase >cipher; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=member -addext subjectAltName=DNS:a,DNS:b -keyout key -out cert");
    }

    private String member(String host, String variables) {
        return containers.run(
                host,
                REPOSITORY,
                BACKUPS
                        + " REPLICATION_PASS=r KUMKI_SCOPE=shop KUMKI_ETCD3_HOSTS=etcd:2379"
                        + " KUMKI_CONFIGURATION={\"backup\":{\"standby\":\"b\"},\"bootstrap\":{\"dcs\":{\"synchronous_mode\":true,\"loop_wait\":2}}}"
                        + " PGBACKREST_REPO1_CIPHER_TYPE=aes-256-cbc PGBACKREST_REPO1_CIPHER_PASS_FILE=/var/lib/pgbackrest/cipher"
                        + " PGBACKREST_TLS_SERVER_ADDRESS=* PGBACKREST_TLS_SERVER_AUTH=member=shop"
                        + keys("PGBACKREST_TLS_SERVER")
                        + variables,
                "");
    }

    private static String reaches(int number, String host) {
        String prefix = "PGBACKREST_PG" + number;
        return " %1$s_HOST=%2$s %1$s_HOST_TYPE=tls %1$s_PATH=/var/lib/postgresql/data"
                        .formatted(prefix, host)
                + keys(prefix + "_HOST");
    }

    private static String keys(String prefix) {
        return " %1$s_CA_FILE=%2$s/cert %1$s_CERT_FILE=%2$s/cert %1$s_KEY_FILE=%2$s/key"
                .formatted(prefix, "/var/lib/pgbackrest");
    }

    private static String kumkictl(String node, String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker", "exec", node, "kumkictl"));
        command.addAll(List.of(arguments));
        Result result = Programs.run(Duration.ofMinutes(3), Map.of(), command);
        assertThat(result.exitCode())
                .as(() -> result.output() + "\n" + docker("logs", "--tail=40", node))
                .isZero();
        return result.output();
    }
}
