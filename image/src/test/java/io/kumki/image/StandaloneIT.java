package io.kumki.image;

import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.image.Programs.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Containers that are started as users of other images start theirs: without etcd at first. */
@Timeout(300)
class StandaloneIT {

    private static final String NAME = Docker.RUN + "-alone";
    private static final String DATA = "-v " + NAME + ":/var/lib/postgresql/data";

    /** The volume's own, so the same in each of its containers. */
    private static final String ADMIN = "POSTGRES_USER=admin POSTGRES_DB=app,other ";

    @TempDir Path scripts;
    private final List<String> started = new ArrayList<>();

    @BeforeEach
    void network() throws IOException {
        Docker.assumeEngine();
        docker("network", "create", "--internal", NAME);
        Files.setPosixFilePermissions(scripts, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterEach
    void remove() {
        if (!Docker.RUN.isEmpty()) {
            started.forEach(container -> Docker.tryDocker("rm", "-fv", container));
            docker("volume", "rm", "-f", NAME);
            docker("network", "rm", NAME);
        }
    }

    @Test
    void oneServerIsCreatedReplacedAndGrowsIntoACluster() throws IOException {
        aFailedScriptLeavesNothing();
        theFirstStartCreatesEverything();
        aNewContainerKeepsDataAndConfiguration();
        withEtcdItIsTheFirstMember();
        assertThat(ended(run("forgot", DATA, ADMIN, "")))
                .contains("This volume belongs to a member of a cluster");
    }

    private void aFailedScriptLeavesNothing() throws IOException {
        script("1.sql", "CREATE TABLE t AS SELECT 1 AS n;");
        script("2.sh", "psql -c 'SELECT nonsense'\ntrue");
        assertThat(ended(run("broken", withScripts(), ADMIN, "")))
                .contains(
                        "running /docker-entrypoint-initdb.d/2.sh failed",
                        "\"nonsense\" does not exist");
    }

    private void theFirstStartCreatesEverything() throws IOException {
        script(
                "2.sh",
                "psql -U \"$POSTGRES_USER\" -d \"$POSTGRES_DB\" -c 'INSERT INTO t VALUES (2)'");
        String node =
                healthy(
                        run(
                                "first",
                                withScripts() + " -m 1g",
                                ADMIN
                                        + "POSTGRES_PASSWORD=old SCHEMA_NAME=s ALL_DATABASES=TRUE POSTGRES_MULTIPLE_EXTENSIONS=vector DEFAULT_COLLATION=en_US.utf8 FORCE_SSL=TRUE",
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
        docker("exec", node, "kumkictl", "edit-config", "--force", "-p", "jit=off");
        until(
                node,
                "the saved configuration",
                () ->
                        docker("exec", node, "cat", "/var/lib/postgresql/data/patroni.dynamic.json")
                                .contains("jit"));
        docker("rm", "-fv", node);
    }

    private void aNewContainerKeepsDataAndConfiguration() {
        String node =
                healthy(
                        run(
                                "second",
                                withScripts() + " -v /var/lib/pgbackrest",
                                ADMIN
                                        + "POSTGRES_PASSWORD=new BACKUP_ENABLED=true PGBACKREST_REPO1_RETENTION_FULL=9 PGBACKREST_COMPRESS_TYPE=lz4",
                                ""));
        assertThat(login(node, "host=second password=new").output()).isEqualTo("3");
        assertThat(sql(node, "app", "SELECT current_setting('jit'), pg_is_in_recovery()"))
                .isEqualTo("off|f");
        until(node, "a backup", () -> docker("logs", node).contains("the backup is complete"));
        assertThat(docker("exec", node, "cat", "/var/log/pgbackrest/postgres-cluster-backup.log"))
                .contains("--repo1-retention-full=9");
        docker("stop", "-t", "60", node);
    }

    private void withEtcdItIsTheFirstMember() {
        start(
                "etcd",
                Docker.TOOLS
                        + " etcd --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://etcd:2379");
        String member =
                ADMIN
                        + "PGPASSWORD=new REPLICATION_PASS=r PATRONI_ENABLE=true KUMKI_ETCD3_HOSTS=etcd:2379 EXTERNAL_ACCESS_ENABLE=false FORCE_SSL=TRUE";
        String leader = healthy(run("a", DATA, member, ""));
        until(
                leader,
                "a primary",
                () -> sql(leader, "app", "SELECT pg_is_in_recovery()").equals("f"));
        String standby =
                healthy(
                        run(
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
        docker("rm", "-fv", leader, standby);
    }

    private void script(String name, String text) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(scripts.resolve(name), text + "\n"),
                PosixFilePermissions.fromString("rw-r--r--"));
    }

    private String withScripts() {
        return DATA + " -v " + scripts + ":/docker-entrypoint-initdb.d:ro";
    }

    private String run(String host, String options, String variables, String arguments) {
        return start(
                host,
                options
                        + " -e "
                        + variables.strip().replace(" ", " -e ")
                        + " "
                        + Docker.IMAGE
                        + arguments);
    }

    private String start(String host, String words) {
        String name = NAME + "-" + host;
        started.add(name);
        docker(
                "run -d --name %s --network %s --hostname %3$s --network-alias %3$s %4$s"
                        .formatted(name, NAME, host, words)
                        .split(" ", -1));
        return name;
    }

    private static String healthy(String node) {
        until(
                node,
                "a healthy " + node,
                () ->
                        Docker.tryDocker("exec", node, "healthcheck.sh", "postgresql").exitCode()
                                == 0);
        return node;
    }

    private static void until(String node, String what, Callable<Boolean> condition) {
        Await.until(what, Duration.ofSeconds(90), condition, () -> docker("logs", node));
    }

    /** The log of a container that must fail. */
    private static String ended(String node) {
        assertThat(docker("wait", node)).isEqualTo("1");
        return docker("logs", node);
    }

    private static String sql(String node, String database, String statement) {
        return docker("exec", node, "psql", "-XAt", "-d", database, "-c", statement);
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
