package io.kumki.image;

import static io.kumki.image.Containers.healthy;
import static io.kumki.image.Containers.sql;
import static io.kumki.image.Containers.until;
import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The images that tools/test/run-containers builds with {@code POSTGIS=yes} and with {@code
 * OLD_MAJORS=15}.
 */
class VariantIT {

    private static final String NAME = Docker.RUN + "-variant";
    private static final String IMAGE = " kumki-variant:test";

    @RegisterExtension final Containers containers = new Containers(NAME);

    @Test
    @Tag("manual")
    void aSpatialQueryWorksAfterAFailover() {
        containers.startEtcd();
        String member =
                "-e POSTGRES_PASSWORD=p -e REPLICATION_PASS=r -e KUMKI_SCOPE=s -e KUMKI_ETCD3_HOSTS=etcd:2379 -e POSTGRES_DB=gis -e PGBOUNCER_ENABLED=true"
                        + " kumki-postgis:test";
        String leader = healthy(containers.start("a", member));
        sql(
                leader,
                "gis",
                "CREATE TABLE places AS SELECT n, ST_Point(n, n) AS at FROM generate_series(1, 100) n; CREATE INDEX ON places USING gist (at)");
        String standby = healthy(containers.start("b", member));
        docker("exec", standby, "kumkictl", "wait", "--for", "streaming");

        docker("kill", leader);

        until(
                standby,
                "the promotion",
                () -> sql(standby, "gis", "SELECT pg_is_in_recovery()").equals("f"));
        String pooler = "host=b port=6432 dbname=gis user=app password=a sslmode=require";
        sql(
                standby,
                "gis",
                "CREATE USER app PASSWORD 'a'; GRANT ALL ON places TO app; INSERT INTO places VALUES (0, ST_Point(0, 1))");
        assertThat(
                        sql(
                                standby,
                                pooler,
                                "SELECT count(*) FROM places WHERE ST_DWithin(at, ST_Point(0, 0), 5)"))
                .isEqualTo("4");
        assertThat(
                        sql(
                                standby,
                                "gis",
                                "SELECT count(*), current_setting('shared_preload_libraries'), pgr_version() > '' FROM ST_GDALDrivers()"))
                .isEqualTo("3|pg_cron|t");
    }

    @Test
    void aReadOnlyContainerUpgradesTheVolumeOfAnotherImage() {
        String options =
                "-v "
                        + NAME
                        + ":/var/lib/postgresql/data --read-only --tmpfs /var/run/postgresql -e POSTGRES_USER=admin";
        String other = containers.start("other", options + IMAGE + " sleep infinity");
        docker(
                "exec",
                other,
                "bash",
                "-ec",
                """
                export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/var/lib/postgresql/data
                initdb -U admin --locale=en_US.UTF-8
                echo 'work_mem = 7MB' >>$PGDATA/postgresql.conf
                echo 'max_worker_processes = 11' >>$PGDATA/postgresql.conf
                pg_ctl start -l /dev/null
                psql -U admin postgres -c "CREATE TABLE t AS SELECT 7 AS n; UPDATE pg_database SET datcollversion = '2.0' WHERE datname = 'template1'"
                """);
        docker("kill", other);
        assertThat(Containers.ended(containers.start("unasked", options + IMAGE)))
                .contains("Set AUTO_UPGRADE=true");

        String node = healthy(containers.start("new", options + " -e AUTO_UPGRADE=true" + IMAGE));

        String query =
                "SELECT n, left(current_setting('server_version'), 2), current_setting('work_mem') FROM t";
        assertThat(sql(node, "postgres", query)).isEqualTo("7|17|7MB");
        assertThat(sql(node, "postgres", "SHOW max_worker_processes")).isEqualTo("11");
        assertThat(docker("logs", node)).contains("collation version of database template1");
        docker("exec", node, "kumkictl", "doctor", "--skip", "disk,maintenance,backups");
        docker("stop", "-t", "60", node);
        String back =
                healthy(
                        containers.start(
                                "back",
                                options
                                        + " -e PG_VERSION=15 -e PGDATA=/var/lib/postgresql/data/pgsql_tmp.kumki-upgrade/old"
                                        + IMAGE));
        assertThat(sql(back, "postgres", query)).isEqualTo("7|15|7MB");
    }

    @ParameterizedTest
    @CsvSource({
        "etcd:2379, 15, 17, true, 0",
        "etcd:2379, 17, 15, true, 10",
        "etcd:2379, 16, 17, true, 10",
        "etcd:2379, 17, 15, false, 0",
        "'', 15, 17, true, 0",
        "'', 15, 17, false, 10"
    })
    void theChartRefusesAVersionThatCannotRunTheData(
            String etcd, int running, int wanted, boolean upgrade, int exitCode)
            throws IOException {
        String script =
                """
                KUMKI_SCOPE=shop KUMKI_SUPERUSER_USERNAME=agent JOB_CONFIGURATION= JOB_REPLICAS=1
                KUMKI_ETCD3_HOSTS=%s JOB_MAJOR=%d JOB_UPGRADE=%b
                %s
                get() { echo '{"server_version": %d0001}'; }
                check_data shop-0
                """
                        .formatted(
                                etcd,
                                wanted,
                                upgrade,
                                Files.readString(Path.of("../chart/files/job.sh")),
                                running);

        var result =
                Docker.tryDocker(
                        "run", "--rm", "--network=none", IMAGE.strip(), "bash", "-c", script);

        assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
    }
}
