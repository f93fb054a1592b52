package io.kumki.agent.features.kubernetes;

import static io.kumki.agent.features.kubernetes.Release.KEYS;
import static io.kumki.agent.features.kubernetes.Release.PASSWORDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.TimeLimit;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Job "keys": {@code gitops.sh} and {@code keys.sh}. */
@Tag("extra")
class KeysJobTest {

    private static final String LOGIN = "shop-app-login";
    private static final String SLICES =
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/";
    private static final String NEW_NAMES = "tls.extraNames={db.example.test,192.0.2.7}";
    private static final String OLDER_IMAGE =
            "kumki() { echo kumki 0.6.0; }; kumkictl() { return 2; }";

    @TempDir Path home;
    private Release release;

    @BeforeEach
    void start() {
        release = new Release(home);
    }

    @AfterEach
    void end() {
        release.close();
    }

    @Test
    void aJobThatIsKilledAfterEachWriteKeepsWhatItStoredAndFinishes() throws Exception {
        release.apply(Release.TWO_MEMBERS);
        List<String> stages = new CopyOnWriteArrayList<>();
        JobPod.Result result;
        do {
            Map<String, String> before = allSecrets();
            JobPod pod = release.job("keys");
            release.api.writes =
                    write -> {
                        if (write.apply()) {
                            stages.add(write.path.replaceFirst(".*/", ""));
                            pod.kill();
                        }
                        write.answer();
                    };
            result = pod.run();
            assertThat(allSecrets()).containsAllEntriesOf(before);
        } while (result.code() == JobPod.KILLED && stages.size() < 10);

        assertThat(result.code()).as(result.output()).isZero();
        assertThat(stages)
                .containsExactly("shop-primary", "shop-standbys", KEYS, PASSWORDS, KEYS, LOGIN);
        assertComplete();
        assertThat(release.secret(PASSWORDS).values()).hasSize(6).doesNotHaveDuplicates();
    }

    @Test
    void aJobThatLosesARaceKeepsTheKeysOfTheOtherOne() throws Exception {
        release.apply(Release.TWO_MEMBERS);
        JobPod slow = release.job("keys");
        JobPod fast = release.job("keys");
        var held = new CompletableFuture<FakeApiServer.Write>();
        release.api.writes =
                write -> {
                    boolean storesKeys =
                            write.path.endsWith(KEYS) && !release.secret(PASSWORDS).isEmpty();
                    if (!storesKeys || !held.complete(write)) {
                        write.complete();
                    }
                };
        var slowRun = new FutureTask<>(() -> slow.exits(0));
        Thread.startVirtualThread(slowRun);
        FakeApiServer.Write late =
                held.get(TimeLimit.scaled(Duration.ofSeconds(30)).toSeconds(), TimeUnit.SECONDS);
        fast.exits(0);
        Map<String, String> inForce = allSecrets();

        late.complete();
        slowRun.get();

        assertThat(release.api.conflicts).hasValue(1);
        assertThat(allSecrets()).isEqualTo(inForce);
        assertComplete();
    }

    @Test
    void certificatesNameTheServicesAndNewNamesReplaceOnlyThatOfTheServers() throws Exception {
        release.apply(Release.TWO_MEMBERS).job("keys").exits(0);
        Map<String, String> before = release.secret(KEYS);

        release.apply(NEW_NAMES).job("keys").overTls().exits(0);

        Map<String, String> after = release.secret(KEYS);
        assertThat(after.keySet())
                .filteredOn(key -> !Objects.equals(after.get(key), before.get(key)))
                .containsExactly("server.crt", "server.key", "server.request");
        assertThat(after).doesNotContainKey("etcd-ca.key");
        release.write(KEYS, home);
        for (String name :
                List.of(
                        "shop-primary",
                        "shop-standbys.default.svc",
                        "shop-pooler.default.svc.cluster.test",
                        "shop-2.shop-members.default",
                        "db.example.test")) {
            verify("ca", "server", "-purpose sslserver -verify_hostname " + name);
        }
        verify("ca", "server", "-verify_ip 192.0.2.7");
        verify("etcd-ca", "etcd", "-purpose sslserver -verify_hostname shop-etcd-2.default.svc");
        verify("etcd-ca", "etcd", "-purpose sslclient");
        assertThatThrownBy(() -> verify("etcd-ca", "server", "-purpose any"))
                .hasMessageContaining("unable to get local issuer");
        assertThatThrownBy(() -> verify("ca", "server", "-purpose sslclient"))
                .hasMessageContaining("certificate purpose");
        for (String pair : List.of("ca", "server", "etcd")) {
            assertThat(new Openssl(home).run("pkey -pubout -in " + pair + ".key"))
                    .isEqualTo(new Openssl(home).run("x509 -noout -pubkey -in " + pair + ".crt"));
        }
    }

    @Test
    void theKeysThatOpensslMadeStayAndTheirCaStillSigns() throws Exception {
        String names = "tls.extraNames={db.example.test,192.0.2.7,2001:db8::7},tls.renewal=";
        release.apply(Helm.chartOf("d3249631", home), names + 1).job("keys").exits(0);
        Map<String, String> before = release.secret(KEYS);

        release.apply(names + 1).job("keys").define(OLDER_IMAGE).exits(0);
        assertThat(release.secret(KEYS)).isEqualTo(before);
        assertThat(release.apply(names + 2).job("keys").define(OLDER_IMAGE).exits(JobPod.REFUSED))
                .contains("the image has kumki 0.6.0", "image.tag");
        assertThat(release.secret(KEYS)).isEqualTo(before);

        release.job("keys").exits(0);
        assertThat(release.secret(KEYS))
                .containsEntry("ca.crt", before.get("ca.crt"))
                .doesNotContainEntry("server.crt", before.get("server.crt"));
        release.write(KEYS, home);
        verify("ca", "server", "-purpose sslserver -verify_ip 2001:db8::7");
    }

    @Test
    void theUsersSecretIsCheckedAndItsChangesDoNotReachTheMembersYet() throws Exception {
        release.apply("database.existingSecret=own");
        assertThat(release.job("keys").withoutWaiting().exits(JobPod.REFUSED))
                .contains("The Secret own can't be read");
        for (String name : List.of("postgres", "agent", "replication", "rest")) {
            release.store("own", Map.of(name + "-password", name));
        }
        assertThat(release.job("keys").exits(JobPod.REFUSED)).contains("no user-password");
        assertThat(release.secret(KEYS)).isEmpty();
        release.store("own", Map.of("user-password", "ä @/\"\n"));
        release.job("keys").exits(0);
        Map<String, String> inForce = release.secret(KEYS);

        release.store("own", Map.of("agent-password", "new", "rest-password", "new"));
        release.job("keys").exits(0);

        assertThat(release.secret(KEYS))
                .isEqualTo(inForce)
                .containsEntry("agent-password", "agent");
        assertThat(release.secret(LOGIN))
                .containsEntry("password", "ä @/\"")
                .containsEntry(
                        "uri",
                        "postgresql://app:%C3%A4%20%40%2F%22@shop-primary.default.svc:5432/app?connect_timeout=3");
    }

    @Test
    void onlyTheNewestJobDeletesOthersAndItLeavesAnExistingSliceAlone() throws Exception {
        JobPod outdated = release.apply(Release.TWO_MEMBERS).job("keys").withoutWaiting();
        String earlier = Release.JOBS + release.keysJob();
        release.apply(NEW_NAMES);
        ApiObjects objects = release.api.objects;
        objects.merge(Release.JOBS + "foreign", JsonObject.of("kind", "Job"));
        objects.merge(SLICES + "shop-primary", JsonObject.of("kind", "EndpointSlice"));
        var slice = objects.get(SLICES + "shop-primary");
        int version = objects.version();
        assertThat(outdated.exits(JobPod.REFUSED)).contains("\"code\":403");
        assertThat(objects.version()).isEqualTo(version);

        release.job("keys").exits(0);

        assertThat(objects.get(earlier)).isEmpty();
        assertThat(objects.get(Release.JOBS + release.keysJob())).isPresent();
        assertThat(objects.get(Release.JOBS + "foreign")).isPresent();
        assertThat(objects.get(SLICES + "shop-primary")).isEqualTo(slice);
        JsonObject owner =
                metadata(SLICES + "shop-standbys").getJsonArray("ownerReferences").getJsonObject(0);
        assertThat(owner.getMap())
                .containsEntry("name", "shop-standbys")
                .containsEntry(
                        "uid", metadata(Release.SERVICES + "shop-standbys").getString("uid"));
    }

    /** The pods can start, and all copies of a password are equal. */
    private void assertComplete() {
        Map<String, String> all = allSecrets();
        assertThat(release.requiredKeys()).isNotEmpty().isSubsetOf(all.keySet());
        for (String name :
                List.of("agent", "agent-next", "replication", "replication-next", "rest")) {
            assertThat(all.get(KEYS + "/" + name + "-password"))
                    .matches("[0-9a-f]{32}")
                    .isEqualTo(all.get(PASSWORDS + "/" + name.replace("-next", "") + "-password"));
        }
        assertThat(all.get(LOGIN + "/password")).isEqualTo(all.get(PASSWORDS + "/user-password"));
        assertThat(all.get(LOGIN + "/ca.crt")).isEqualTo(all.get(KEYS + "/ca.crt"));
    }

    /** By {@code SECRET/KEY}. */
    private Map<String, String> allSecrets() {
        Map<String, String> all = new TreeMap<>();
        for (String name : List.of(PASSWORDS, KEYS, LOGIN)) {
            release.secret(name).forEach((key, value) -> all.put(name + "/" + key, value));
        }
        return all;
    }

    private JsonObject metadata(String path) {
        return release.api.objects.get(path).orElseThrow().getJsonObject("metadata");
    }

    private void verify(String authority, String certificate, String options) throws Exception {
        new Openssl(home)
                .run(
                        "verify -x509_strict -no-CApath -no-CAstore %s -CAfile %s.crt %s.crt"
                                .formatted(options, authority, certificate));
    }
}
