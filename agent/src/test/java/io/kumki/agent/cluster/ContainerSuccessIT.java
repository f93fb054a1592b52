package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.etcd.EtcdProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A container's health check and the chart's Jobs report success only for values that apply. */
@Tag("extra")
class ContainerSuccessIT {

    private static final String ROSTER = "/service/shop/why/roster";
    private static final String APPLY = "apply setup finish";

    /** Runs the chart's scripts with local addresses. The arguments start a JVM. */
    private static final String JOB =
            """
            program=("$@") installed=(/usr/lib/postgresql/*)
            JOB_MAJOR=${installed[0]##*/} JOB_UPGRADE=false JOB_REPLICAS=1 JOB_TEMPLATE=shop JOB_POOLER=false JOB_BACKUPS=true JOB_CONFIGURATION={}
            JOB_EXTENSIONS=plpgsql JOB_EXPORTER=false JOB_MEMBER_CONFIGURATION={} JOB_WAL_VOLUME=false JOB_OWN_ETCD=false JOB_TLS_NAMES= JOB_TLS_RENEWAL=
            SETUP_DYNAMIC='{"loop_wait":1}' SETUP_EXTENSIONS= SETUP_OWNER=app SETUP_OWNER_PASSWORD_FILE=$HOME/password
            export PGDATABASE=app KUMKI_SUPERUSER_USERNAME=postgres KUMKI_SUPERUSER_PASSWORD_FILE=$HOME/password
            eval "$(sed "s|/tmp/|$HOME/|" ../chart/files/job.sh)"
            PGHOST=127.0.0.1 keys=$HOME JOB_CERTIFICATE=$HOME/server.crt
            # Certificates and new passwords need Kubernetes, so run-kubernetes tests them.
            echo unused >"$JOB_CERTIFICATE"
            rotate_passwords() { :; }
            request() { http "$PGHOST/$REST_PORT" "${@:2}"; }
            psql() { command psql "$@" -h "$PGHOST" -p "$PGPORT"; }
            kumkictl() { "${program[@]}" "$@"; }
            for script in effects $SCRIPTS; do . "../chart/files/$script.sh"; done
            """;

    @TempDir Path home;

    @Test
    void aSingleServerIsHealthyOnlyWithItsPasswordAndMentionsNoEtcd() throws Exception {
        try (SingleContainer db = new SingleContainer(home, SingleContainer.Mount.DATA_ONLY)) {
            db.start("POSTGRES_PASSWORD=old").awaitPrimary();
            db.await("the complete start", () -> !db.starting());
            assertThat(db.log()).doesNotContain("etcd");

            // passwordcheck refuses a password that equals the role's name
            db.start("POSTGRES_PASSWORD=postgres POSTGRESQL_SHARED_PRELOAD_LIBRARIES=passwordcheck")
                    .await("the refusal", () -> db.log().contains("can't update passwords"));
            assertThat(db.starting()).isTrue();

            db.start("POSTGRES_PASSWORD=" + TestNode.PASSWORD)
                    .await(
                            "the complete start",
                            () -> db.log().contains("ready to accept") && !db.starting());
            assertThat(db.sql("SELECT 1")).isEqualTo("1");
            assertThat(db.log()).doesNotContain("etcd");
        }
    }

    @Test
    void theJobsForgetRemovedMembersAndNameWhatDoesNotWork() throws Exception {
        Path repository = Files.createDirectory(home.resolve("repository"));
        Path config =
                Files.writeString(
                        home.resolve("backup.conf"),
                        "[global]\nrepo1-path=%s\nlock-path=%2$s\nspool-path=%2$s\nlog-level-file=off\ncompress-type=none\n"
                                .formatted(repository, home));
        try (EtcdProcess etcd = EtcdProcess.single();
                SingleContainer db = new SingleContainer(home, SingleContainer.Mount.VOLUME)) {
            String access =
                    "KUMKI_SCOPE=shop KUMKI_ETCD3_HOSTS=%s KUMKI_RESTAPI_USERNAME=admin KUMKI_RESTAPI_PASSWORD_FILE=%s"
                            .formatted(
                                    etcd.endpoint(0).getAuthority(),
                                    Files.writeString(home.resolve("password"), TestNode.PASSWORD));
            db.start(
                            access
                                    + " KUMKI_NAME=shop-0 REPLICATION_PASS=r PG_TUNE=true PG_TUNE_MEMORY=1024 BACKUP_ENABLED=true PGBACKREST_CONFIG="
                                    + config)
                    .await("the roster", () -> etcd.holds(ROSTER, "{\"shop-0\":{}}"));
            etcd.ctl("put", ROSTER, "{\"other-1\":{},\"shop-0\":{},\"shop-1\":{}}");

            job(db, 0, APPLY + " test", access + " JOB_PARAMETERS={\"work_mem\":\"7MB\"}");
            assertThat(db.sql("SHOW work_mem")).isEqualTo("7MB");
            assertThat(etcd.ctl("get", ROSTER))
                    .contains("other-1", "shop-0")
                    .doesNotContain("shop-1");

            db.await("a backup", () -> db.log().contains("the backup is complete"));
            Files.move(repository, home.resolve("elsewhere"));
            assertThat(job(db, 10, "finish", access + " JOB_TIMEOUT=0"))
                    .contains("values of walg", "missing stanza");

            String wrong =
                    " JOB_PARAMETERS={\"max_conections\":200,\"work_mem\":\"64mb\",\"wal_level\":\"logicl\"}";
            assertThat(job(db, 10, APPLY, access + wrong))
                    .contains(
                            "max_conections = 200 is left out",
                            "work_mem = 64mb is left out",
                            "wal_level=logicl failed");
        }
    }

    private String job(SingleContainer db, int exitCode, String scripts, String variables) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "env",
                                "HOME=" + home,
                                "SCRIPTS=" + scripts,
                                "PGPORT=" + db.port,
                                "REST_PORT=" + db.restPort,
                                "JOB_TIMEOUT=90"));
        command.addAll(List.of(variables.split(" ", -1)));
        command.addAll(List.of("bash", "-c", JOB, "job"));
        command.addAll(Distribution.kumkictl());
        Programs.Result result = Programs.run(UpgradeCluster.LIMIT, command);
        assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
        return result.output();
    }
}
