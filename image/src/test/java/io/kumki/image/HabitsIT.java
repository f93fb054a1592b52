package io.kumki.image;

import static io.kumki.image.Containers.ended;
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

/** The rarer habits that users bring from other images. */
class HabitsIT {
    private static final String GENERATED_PASSWORD =
            "/var/lib/postgresql/.kumki/superuser_password";

    private static final String NAME = Docker.RUN + "-habits";
    private static final String DUMPS = "/usr/local/openerp/backups";

    @RegisterExtension final Containers containers = new Containers(NAME);
    @TempDir Path files;

    @Test
    void aMemberRefusesTheDataOfInterruptedInitScripts() {
        bash("echo 'sleep 600' >1.sh");
        containers.startEtcd();
        String mounts = mounts("/var/lib/postgresql/data");
        String member =
                "POSTGRES_PASSWORD=p REPLICATION_PASS=r KUMKI_SCOPE=s KUMKI_ETCD3_HOSTS=etcd:2379";
        String node = containers.run("a", mounts, member, "");
        until(node, "the script", () -> docker("logs", node).contains("initdb.d/1.sh"));
        assertThat(Docker.tryDocker("exec", node, "pg_isready", "-h", "a").output())
                .contains("no response");
        Docker.remove(node);

        assertThat(ended(containers.run("a", mounts, member, "")))
                .contains("The first start was interrupted");
    }

    @Test
    void compressedScriptsDumpsAndSleep() {
        bash(
                "echo 'CREATE TABLE IF NOT EXISTS t (n int)' | gzip >1.sql.gz; echo 'INSERT INTO t VALUES (1)' | docker run --rm -i --network none "
                        + Docker.IMAGE
                        + " zstd >2.sql.zst");
        String mounts = mounts("/var/lib/postgresql");
        String variables =
                "POSTGRES_DBNAME=prod1,test BACKUP_ONLY_FILTER=prod IGNORE_INIT_HOOK_LOCKFILE=true POSTGRES_MULTIPLE_EXTENSIONS=hstore:1.7 POSTGRES_TEMPLATE_EXTENSIONS=true WAL_SEGSIZE=32 POSTGRES_INITDB_WALDIR=/var/lib/postgresql/wal";
        String node = healthy(containers.run("db", mounts + " -v " + DUMPS, variables, ""));
        assertThat(
                        sql(
                                node,
                                "template1",
                                "SELECT extversion, current_setting('wal_segment_size') FROM pg_extension WHERE extname = 'hstore'"))
                .isEqualTo("1.7|32MB");
        assertThat(docker("exec", node, "ls", "/var/lib/postgresql/wal"))
                .contains("archive_status");
        assertThat(docker("exec", node, "kumkictl", "list")).doesNotContain("Pending restart");
        String password = docker("exec", node, "cat", GENERATED_PASSWORD);
        assertThat(sql(node, "host=db dbname=prod1 password=" + password, "SELECT sum(n) FROM t"))
                .isEqualTo("1");
        aDumpFillsAnotherDatabase(node);
        docker("stop", "-t", "60", node);

        sleepLeavesTheVolumeAlone(mounts);

        docker("start", node);
        until(
                node,
                "the scripts' second run",
                () -> sql(node, "prod1", "SELECT sum(n) FROM t").equals("2"));
        assertThat(docker("logs", node))
                .containsOnlyOnce(GENERATED_PASSWORD)
                .doesNotContain(password);
    }

    @Test
    void aPythonScriptWithoutPythonEndsTheFirstStart() {
        bash("echo pass >1.py");
        assertThat(ended(containers.run("a", mounts("/var/lib/postgresql"), "PGPORT=5544", "")))
                .contains("the image has no python3");
    }

    @Test
    void helpIsTheAgents() {
        assertThat(docker("run", "--rm", "--network", "none", Docker.IMAGE, "--help"))
                .contains("--dry-run");
    }

    private static void aDumpFillsAnotherDatabase(String node) {
        until(
                node,
                "the first dump",
                () -> docker("exec", node, "kumkictl", "dump", "list").contains("prod1."));
        String dump = docker("exec", "-w", DUMPS, node, "sh", "-c", "ls *.dump");
        assertThat(dump).startsWith("prod1.").hasLineCount(1);
        docker("exec", node, "kumkictl", "dump", "load", "--force", dump, "test");
        assertThat(sql(node, "test", "SELECT sum(n) FROM t")).isEqualTo("1");
    }

    private void sleepLeavesTheVolumeAlone(String mounts) {
        String listing =
                "docker run --rm --network none %s %s ls -laR --full-time /var/lib/postgresql | grep -v ' [.][.]$' | cksum"
                        .formatted(mounts, Docker.IMAGE);
        String before = bash(listing);
        String node = containers.run("asleep", mounts, "SLEEP_MODE=true", "");
        until(node, "the notice", () -> docker("logs", node).contains("SLEEP_MODE is on"));
        assertThat(docker("top", node)).doesNotContain("java", "bin/postgres");
        docker("stop", node);
        assertThat(docker("wait", node)).isEqualTo("0");
        assertThat(bash(listing)).isEqualTo(before);
    }

    private String mounts(String volumeAt) {
        bash("chmod -R a+rX .");
        return "-v %s:%s -v %s:/docker-entrypoint-initdb.d:ro".formatted(NAME, volumeAt, files);
    }

    private String bash(String script) {
        return Programs.output(
                Duration.ofSeconds(90),
                Map.of(),
                List.of("bash", "-eo", "pipefail", "-c", "cd \"$0\"\n" + script, files.toString()));
    }
}
