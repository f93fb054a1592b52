package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.ClusterStore.Change;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.TimeLimit;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.etcd.EtcdConfig.Credentials;
import io.kumki.dcs.etcd.EtcdConfig.Tls;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An etcd with users: tokens of two seconds, restarts, changed rights. */
class EtcdAuthenticationIT {

    private static final String ROOT = "--user=root:pa55";

    /** Tokens live 2 s, and etcd looks for old ones every second. */
    private static final Duration EXPIRY = Duration.ofMillis(3_500);

    @SuppressWarnings("NullAway.Init") // each test starts the version that it needs
    private EtcdProcess etcd;

    private Vertx vertx;
    private final List<EtcdClusterStore> opened = new ArrayList<>();

    @BeforeEach
    void start() {
        vertx = StoreTests.vertx();
    }

    private void startEtcd(EtcdProcess.Version version) {
        etcd = version.single("--auth-token=simple", "--auth-token-ttl=2", "--bcrypt-cost=4");
        etcd.ctl("user", "add", "root:pa55");
        etcd.ctl("user", "grant-role", "root", "root");
        etcd.ctl("user", "add", "kumki:s3cret");
        etcd.ctl("role", "add", "agent");
        etcd.ctl("role", "grant-permission", "agent", "readwrite", "--prefix=true", "/service/");
        etcd.ctl("user", "grant-role", "kumki", "agent");
        etcd.ctl("auth", "enable");
    }

    @AfterEach
    void end() {
        opened.forEach(store -> StoreTests.await(store.close()));
        StoreTests.await(vertx.close());
        if (etcd != null) {
            etcd.close();
        }
    }

    @Test
    void expired_tokens_are_renewed_by_reads_writes_keep_alives_and_the_watch() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        EtcdClusterStore store = open("kumki", "s3cret");
        LeaseRenewal lease = StoreTests.lease(store);
        StoreTests.await(
                store.acquireLeader(StoreTests.A, lease.leaseId(), StoreTests.ANY_REVISION));
        StoreTests.await(store.read());
        List<Change> changes = StoreTests.watch(store);

        double authenticated = authentications();

        pass(EXPIRY);
        assertThat(StoreTests.await(store.refreshLease(OptionalLong.of(lease.leaseId()))).granted())
                .isFalse();
        pass(EXPIRY);
        assertThat(StoreTests.await(store.putConfig(Map.of("a", 1), OptionalLong.empty())))
                .isInstanceOf(WriteOutcome.Applied.class);
        pass(EXPIRY);
        StoreTests.await(store.read());

        // 3 from etcd 3.4.42, 3.5.28 and 3.6.9 on, which want a token for the keep-alive as well;
        // a stall can double each
        assertThat(authentications() - authenticated)
                .as("the tokens did expire")
                .isBetween(2.0, 6.0);
        Awaitility.await().untilAsserted(() -> assertThat(changes).contains(Change.CONFIG));
    }

    @Test
    void a_restarted_etcd_that_forgot_all_tokens_is_used_on() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        EtcdClusterStore store = open("kumki", "s3cret");
        LeaseRenewal lease = StoreTests.lease(store);
        StoreTests.await(store.read());
        List<Change> changes = StoreTests.watch(store);

        etcd.kill(0);
        etcd.restart(0);

        assertThat(StoreTests.await(store.refreshLease(OptionalLong.of(lease.leaseId()))).granted())
                .isFalse();
        Awaitility.await().untilAsserted(() -> assertThat(changes).contains(Change.ANY));
    }

    @Test
    void changed_rights_do_not_disturb() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        EtcdClusterStore store = open("kumki", "s3cret");
        StoreTests.await(store.read());

        etcd.ctl(ROOT, "role", "add", "other");
        etcd.ctl(ROOT, "user", "grant-role", "kumki", "other");

        assertThat(StoreTests.await(store.putConfig(Map.of("a", 1), OptionalLong.empty())))
                .isInstanceOf(WriteOutcome.Applied.class);
        StoreTests.await(store.read());
    }

    @Test
    void a_wrong_password_is_told_and_shown_nowhere() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        EtcdClusterStore store = open("kumki", "wr0ng");

        assertThatThrownBy(() -> StoreTests.await(store.read()))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("invalid user ID or password")
                .message()
                .doesNotContain("wr0ng");
    }

    @ParameterizedTest
    @EnumSource
    void a_password_may_be_changed_here_first_or_in_etcd_first(EtcdProcess.Version version) {
        startEtcd(version);
        EtcdClusterStore store = open("kumki", "s3cret");
        StoreTests.await(store.read());

        store.reconfigure(config("kumki", "n3w"));
        StoreTests.await(store.read());
        changePassword("n3w");
        StoreTests.await(store.read());

        changePassword("n3wer");
        assertThatThrownBy(() -> StoreTests.await(store.read()))
                .hasMessageContaining("invalid user ID or password");
        store.reconfigure(config("kumki", "n3wer"));
        StoreTests.await(store.read());
    }

    @Test
    void a_user_without_rights_is_refused_and_not_asked_for_ever() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        etcd.ctl(ROOT, "role", "revoke-permission", "agent", "--prefix=true", "/service/");
        EtcdClusterStore store = open("kumki", "s3cret");

        long start = System.nanoTime();
        assertThatThrownBy(() -> StoreTests.await(store.read()))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("permission denied");
        assertThat(StoreTests.await(store.beginBootstrap()))
                .isInstanceOfSatisfying(
                        WriteOutcome.Rejected.class,
                        rejected -> assertThat(rejected.byEtcd()).isTrue());
        TimeLimit.assertWithin("two refusals", StoreTests.since(start), Duration.ofSeconds(5));
    }

    @Test
    void credentials_for_an_etcd_without_users_are_harmless_until_it_wants_them() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        etcd.ctl(ROOT, "auth", "disable");
        EtcdClusterStore store = open("kumki", "s3cret");
        StoreTests.await(store.read());

        etcd.ctl("auth", "enable");
        StoreTests.await(store.read());
    }

    @Test
    void no_credentials_for_an_etcd_with_users_is_refused() {
        startEtcd(EtcdProcess.Version.INSTALLED);
        EtcdClusterStore store = StoreTests.open(vertx, "auth", etcd.endpoints());
        opened.add(store);

        assertThatThrownBy(() -> StoreTests.await(store.read()))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("user name is empty");
    }

    private void changePassword(String password) {
        EtcdProcess.run(
                List.of(
                        "sh",
                        "-c",
                        "echo %s | etcdctl --endpoints=%s %s user passwd --interactive=false kumki"
                                .formatted(password, etcd.endpoint(0), ROOT)));
    }

    private double authentications() {
        return etcd.metric(
                0, "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Authenticate\"");
    }

    private void pass(Duration time) {
        long start = System.nanoTime();
        Awaitility.await()
                .atMost(time.plusSeconds(5))
                .until(() -> StoreTests.since(start).compareTo(time) > 0);
    }

    private EtcdClusterStore open(String user, String password) {
        EtcdClusterStore store = StoreTests.open(vertx, "auth", config(user, password));
        opened.add(store);
        return store;
    }

    private EtcdConfig config(String user, String password) {
        return new EtcdConfig(
                etcd.endpoints(),
                Optional.of(new Credentials(user, password)),
                Tls.NONE,
                true,
                Optional.empty());
    }
}
