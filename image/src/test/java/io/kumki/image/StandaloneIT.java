package io.kumki.image;

import static io.kumki.image.Containers.ended;
import static io.kumki.image.Containers.healthy;
import static io.kumki.image.Containers.sql;
import static io.kumki.image.Containers.until;
import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.image.Programs.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Containers that are started as users of other images start theirs: without etcd at first. */
class StandaloneIT {

    private static final String NAME = Docker.RUN + "-alone";
    private static final String DATA = "-v " + NAME + ":/var/lib/postgresql/data";

    /** The volume's own, so the same in each of its containers. */
    private static final String ADMIN = "POSTGRES_USER=admin POSTGRES_DB=app,other ";

    @RegisterExtension final Containers containers = new Containers(NAME);
    @TempDir Path scripts;

    @BeforeEach
    void shareScripts() throws IOException {
        Files.setPosixFilePermissions(scripts, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @Test
    void oneServerIsCreatedReplacedAndGrowsIntoACluster() throws IOException {
        aFailedScriptLeavesNothing();
        theFirstStartCreatesEverything();
        aNewContainerKeepsDataAndConfiguration();
        withEtcdItIsTheFirstMember();
        assertThat(ended(containers.run("forgot", DATA, ADMIN, "")))
                .contains("This volume belongs to a member of a cluster");
    }

    private void aFailedScriptLeavesNothing() throws IOException {
        script("1.sql", "CREATE TABLE t AS SELECT 1 AS n;");
        script("2.sh", "psql -c 'SELECT nonsense'\ntrue");
        assertThat(ended(containers.run("broken", withScripts(), ADMIN, "")))
                .contains(
                        "running /docker-entrypoint-initdb.d/2.sh failed",
                        "\"nonsense\" does not exist");
    }

    private void theFirstStartCreatesEverything() throws IOException {
        script(
                "2.sh",
                "if pg_isready -h localhost; then exit 1; fi\npsql -U \"$POSTGRES_USER\" -d \"$POSTGRES_DB\" -c 'INSERT INTO t VALUES (2)'");
        script(
                "3.sh",
                Files.readAllLines(Path.of("../docs/reference/container-details.md")).stream()
                        .filter(line -> line.contains("CREATE USER openerp"))
                        .findFirst()
                        .orElseThrow());
        String node =
                healthy(
                        containers.run(
                                "first",
                                withScripts() + " -m 1g",
                                ADMIN
                                        + "POSTGRES_PASSWORD=old OPENERP_PGSQL_PASSWD=erp SCHEMA_NAME=s ALL_DATABASES=TRUE POSTGRES_MULTIPLE_EXTENSIONS=vector DEFAULT_COLLATION=en_US.utf8 FORCE_SSL=TRUE",
                                " -c work_mem=8MB"));
        assertThat(
                        sql(
                                node,
                                "app",
                                "SELECT sum(n), current_setting('work_mem'), current_setting('shared_buffers'), 'a' < 'B' FROM t"))
                .isEqualTo("3|8MB|256MB|t");
        assertThat(sql(node, "other", "SELECT 's'::regnamespace, '[1]'::vector"))
                .isEqualTo("s|[1]");
        assertThat(login(node, "host=first password=old sslmode=require").output()).isEqualTo("3");
        assertThat(login(node, "host=first password=old sslmode=disable").output())
                .contains("no pg_hba.conf entry");
        assertThat(sql(node, "host=first dbname=app user=openerp password=erp", "SELECT user"))
                .isEqualTo("openerp");
        docker(
                "exec",
                node,
                "/opt/container/entrypoint.d/scripts/runtime/healthcheck.sh",
                "postgresql");
        docker("exec", node, "kumkictl", "edit-config", "--force", "-p", "jit=off");
        until(
                node,
                "the saved configuration",
                () ->
                        docker("exec", node, "cat", "/var/lib/postgresql/data/patroni.dynamic.json")
                                .contains("jit"));
        Docker.remove(node);
    }

    private void aNewContainerKeepsDataAndConfiguration() {
        String node =
                healthy(
                        containers.run(
                                "second",
                                withScripts() + " -v /var/lib/pgbackrest",
                                ADMIN
                                        + "POSTGRES_PASSWORD=new BACKUP_ENABLED=true PGBACKREST_REPO1_RETENTION_FULL=9 PGBACKREST_COMPRESS_TYPE=lz4",
                                ""));
        assertThat(login(node, "host=second password=new").output()).isEqualTo("3");
        assertThat(docker("logs", node)).doesNotContain("etcd");
        assertThat(sql(node, "app", "SELECT current_setting('jit'), pg_is_in_recovery()"))
                .isEqualTo("off|f");
        until(node, "a backup", () -> docker("logs", node).contains("the backup is complete"));
        assertThat(docker("exec", node, "cat", "/var/log/pgbackrest/postgres-cluster-backup.log"))
                .contains("--repo1-retention-full=9");
        String now = sql(node, "app", "SELECT clock_timestamp() FROM pg_sleep(1)");
        assertThat(
                        Docker.tryDocker(
                                        "exec",
                                        node,
                                        "kumkictl",
                                        "restore",
                                        "--force",
                                        "--to-time",
                                        now)
                                .output())
                .contains("mount point");
        docker("stop", "-t", "60", node);
    }

    private void withEtcdItIsTheFirstMember() {
        containers.startEtcd();
        String member =
                ADMIN
                        + "PGPASSWORD=new REPLICATION_PASS=r PATRONI_ENABLE=true KUMKI_ETCD3_HOSTS=etcd:2379 EXTERNAL_ACCESS_ENABLE=false FORCE_SSL=TRUE";
        String leader = healthy(containers.run("a", DATA, member, ""));
        until(
                leader,
                "a primary",
                () -> sql(leader, "app", "SELECT pg_is_in_recovery()").equals("f"));
        String standby =
                healthy(
                        containers.run(
                                "b",
                                "--user 1000:1000 --tmpfs /var/lib/postgresql:uid=1000,gid=1000",
                                member,
                                ""));
        sql(leader, "app", "INSERT INTO t VALUES (4)");
        until(
                standby,
                "the new row",
                () -> sql(standby, "app", "SELECT sum(n) FROM t").equals("7"));
        assertThat(login(standby, "host=a password=new").output()).contains("no pg_hba.conf entry");
        assertThat(docker("exec", standby, "kumkictl", "list"))
                .contains("postgres-cluster", "Leader");
        Docker.remove(leader, standby);
    }

    private void script(String name, String text) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(scripts.resolve(name), text + "\n"),
                PosixFilePermissions.fromString("rw-r--r--"));
    }

    private String withScripts() {
        return DATA + " -v " + scripts + ":/docker-entrypoint-initdb.d:ro";
    }

    private static Result login(String from, String options) {
        return Docker.tryDocker(
                "exec",
                from,
                "psql",
                "-XAtw",
                "-d",
                "dbname=app " + options,
                "-c",
                "SELECT sum(n) FROM t");
    }
}
