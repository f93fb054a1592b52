package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.kubernetes.JobPod;
import io.kumki.agent.features.kubernetes.Release;
import io.kumki.common.tls.PemFile;
import io.kumki.dcs.etcd.EtcdProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A container's health check and the chart's Jobs report success only for values that apply. */
@Tag("release")
class ContainerSuccessIT {

    private static final String ROSTER = "/kumki/default/shop/why/roster";

    /** The programs and the primary's Service on this machine. No pause lasts over a short loop. */
    private static final String PROGRAMS =
            """
            sleep() { echo "pause of $1 s" && command sleep $(($1 < 2 ? $1 : 2)); }
            psql() { command psql "$@" -h 127.0.0.1 -p "$PGPORT"; }
            setsid() { PGHOST=127.0.0.1 command setsid "$@"; }
            kumkictl() { "${kumkictl[@]}" "$@"; }
            # Without the image's conventions, which would examine this machine's volumes.
            kumki() {
                if [ "$1" = --version ]; then "${kumki[@]}" "$1"; return; fi
                cat ../packaging/image/kumki.yml - <<<"$KUMKI_CONFIGURATION" >"$HOME/kumki.yml"
                env -u KUMKI_IMAGE_BIN_DIR KUMKI_NAME=job KUMKI_{RESTAPI,POSTGRESQL}_CONNECT_ADDRESS=192.0.2.1:1 \\
                    "${kumki[@]}" "$1" "$HOME/kumki.yml"
            }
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
    void theJobsRotatePasswordsForgetRemovedMembersAndNameWhatDoesNotWork() throws Exception {
        Path repository = Files.createDirectory(home.resolve("repository"));
        Path config =
                Files.writeString(
                        home.resolve("backup.conf"),
                        "[global]\nrepo1-path=%s\nlock-path=%2$s\nspool-path=%2$s\nlog-level-file=off\ncompress-type=none\n"
                                .formatted(repository, home));
        try (EtcdProcess etcd = EtcdProcess.single();
                Release release = new Release(home);
                SingleContainer db = new SingleContainer(home, SingleContainer.Mount.VOLUME)) {
            String values =
                    "replicas=1,cluster.loop_wait=1,tls.renewal=first,etcd.hosts={%s},"
                            .formatted(etcd.endpoint(0).getAuthority());
            release.apply(values).job("keys").exits(0);
            Map<String, String> before = release.secret(Release.KEYS);
            db.start(
                            member(release)
                                    + " PG_TUNE=true PG_TUNE_MEMORY=1024 BACKUP_ENABLED=true PGBACKREST_CONFIG="
                                    + config)
                    .await("the roster", () -> etcd.holds(ROSTER, "{\"shop-0\":{}}"));
            etcd.ctl("put", ROSTER, "{\"other-1\":{},\"shop-0\":{},\"shop-1\":{}}");

            release.apply(values + "database.passwordRotation=first,database.config.work_mem=7MB");
            assertThat(job(release, db, "apply").exits(0))
                    .contains("pause of 2 s", "shows the current certificate");
            job(release, db, "test").exits(0);
            Map<String, String> after = release.secret(Release.KEYS);
            assertThat(workMem(db, "postgres", after).output()).isEqualTo("7MB\n");
            assertThat(etcd.ctl("get", ROSTER))
                    .contains("other-1", "shop-0")
                    .doesNotContain("shop-1");
            assertThat(admitted(db, before)).isEmpty();
            assertThat(admitted(db, after)).containsExactly("postgres", "replicator", "admin");

            db.await("a backup", () -> db.log().contains("the backup is complete"));
            assertThat(rest(db, after, "POST", "/checkbackup").body())
                    .contains(
                            "\"check\": \"repository\", \"ok\": true",
                            "\"check\": \"archive\", \"ok\": true");
            Files.move(repository, home.resolve("elsewhere"));
            // the same wait for a healthy cluster would only cost another JVM
            JobPod test = job(release, db, "test").define("kumkictl() { :; }");
            assertThat(test.withoutWaiting().exits(JobPod.REFUSED))
                    .contains("values of walg", "missing stanza");

            release.apply(
                    values
                            + "database.config.max_conections=200,database.config.work_mem=64mb,database.config.wal_level=logicl");
            assertThat(job(release, db, "apply").exits(JobPod.REFUSED))
                    .contains(
                            "max_conections = 200 is left out",
                            "work_mem = 64mb is left out",
                            "wal_level=logicl failed");
            assertThat(rest(db, after, "GET", "/patroni").body())
                    .containsPattern("\"rejected_parameters\": \\[\"");

            JobPod prepare =
                    job(release, db, "prepare")
                            .with("JOB_MEMBER_CONFIGURATION", "log: {levl: INFO}");
            assertThat(prepare.exits(JobPod.REFUSED)).contains("log.levl (log.level?)");
        }
    }

    /** Mounts the generated keys, and returns the chart's variables that lead a member to them. */
    private String member(Release release) throws IOException {
        Path keys = home.resolve("keys");
        release.mount(Release.KEYS, keys);
        Map<String, String> variables = release.memberVariables();
        variables.remove("KUMKI_CONFIGURATION");
        // another name would need the image's own script for the first start
        variables.put("KUMKI_SUPERUSER_USERNAME", "postgres");
        return variables.entrySet().stream()
                        .map(variable -> variable.getKey() + "=" + variable.getValue())
                        .collect(Collectors.joining(" "))
                        .replace("/etc/kumki-keys", keys.toString())
                + " KUMKI_NAME=shop-0 POSTGRES_PASSWORD= SSL_CERT_FILE=%1$s/server.crt SSL_KEY_FILE=%1$s/server.key"
                        .formatted(keys)
                + " KUMKI_RESTAPI_CERTFILE=%1$s/server.crt KUMKI_RESTAPI_KEYFILE=%1$s/server.key"
                        .formatted(keys)
                + " KUMKI_CTL_CERTFILE=%1$s/server.crt KUMKI_CTL_KEYFILE=%1$s/server.key"
                        .formatted(keys)
                + " KUMKI_CTL_CACERT=%s/ca.crt KUMKI_CTL_INSECURE=true".formatted(keys);
    }

    private static JobPod job(Release release, SingleContainer db, String name) throws IOException {
        return release.job(name)
                .route("shop-0.shop-members/8008", db.restPort)
                .route("shop-0.shop-members/5432", db.port)
                .with("PGPORT", String.valueOf(db.port))
                .with("KUMKI_SUPERUSER_USERNAME", "postgres")
                .with("SETUP_POSTGRES_PASSWORD_FILE", "")
                .with("JOB_TEMPLATE", "shop")
                .with("JOB_BACKUPS", "true")
                .with("JOB_TIMEOUT", "90")
                .define("kumki=('" + String.join("' '", Distribution.kumki()) + "')")
                .define("kumkictl=('" + String.join("' '", Distribution.kumkictl()) + "')")
                .define(PROGRAMS);
    }

    private static Tools.Result workMem(SingleContainer db, String role, Map<String, String> keys) {
        String password =
                keys.get(role.equals("postgres") ? "agent-password" : "replication-password");
        String login =
                "host=127.0.0.1 dbname=postgres port=%d user=%s password=%s"
                        .formatted(db.port, role, password);
        return Tools.run(
                UpgradeCluster.LIMIT, List.of("psql", "-XwAt", login, "-c", "SHOW work_mem"));
    }

    /** The users that can log in with these passwords. */
    private List<String> admitted(SingleContainer db, Map<String, String> keys) throws Exception {
        List<String> users = new ArrayList<>();
        for (String role : List.of("postgres", "replicator")) {
            if (workMem(db, role, keys).exitCode() == 0) {
                users.add(role);
            }
        }
        if (rest(db, keys, "GET", "/facts").statusCode() == 200) {
            users.add("admin");
        }
        return users;
    }

    private HttpResponse<String> rest(
            SingleContainer db, Map<String, String> keys, String method, String path)
            throws Exception {
        PemFile authority = new PemFile("ca.crt", home.resolve("keys/ca.crt"));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, authority.authorities().getTrustManagers(), null);
        byte[] login = ("admin:" + keys.get("rest-password")).getBytes(StandardCharsets.UTF_8);
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("https://localhost:" + db.restPort + path))
                        .version(HttpClient.Version.HTTP_1_1)
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .header(
                                "Authorization",
                                "Basic " + Base64.getEncoder().encodeToString(login))
                        .build();
        try (HttpClient client = HttpClient.newBuilder().sslContext(tls).build()) {
            return client.send(request, HttpResponse.BodyHandlers.ofString());
        }
    }
}
