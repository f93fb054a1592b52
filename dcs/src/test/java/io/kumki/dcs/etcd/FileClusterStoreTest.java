package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.ClusterStoreContract;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.MemberName;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract of the store, held against the file of a server without etcd. */
class FileClusterStoreTest extends ClusterStoreContract {

    private static final String SYSTEM = "7300000000000000001";
    private static Vertx vertx;

    @TempDir Path directory;
    private final List<ClusterStore> opened = new ArrayList<>();
    private volatile long skippedNanos;

    @BeforeAll
    static void start() {
        vertx = StoreTests.vertx();
    }

    @AfterAll
    static void end() {
        StoreTests.await(vertx.close());
    }

    @AfterEach
    void closeClients() {
        opened.forEach(client -> get(client.close()));
    }

    @Override
    protected FileClusterStore open() {
        FileClusterStore client =
                FileClusterStore.open(
                        vertx,
                        directory.resolve("store"),
                        ClusterPath.of("service", "one"),
                        this::nanoTime);
        opened.add(client);
        return client;
    }

    @Override
    protected <T> T get(Future<T> future) {
        return StoreTests.await(future);
    }

    @Override
    protected void await(Duration limit, BooleanSupplier condition) {
        skippedNanos = limit.toNanos();
        Awaitility.await().atMost(limit).until(condition::getAsBoolean);
    }

    @Override
    protected long nanoTime() {
        return System.nanoTime() + skippedNanos;
    }

    @Test
    void a_restart_keeps_the_configuration_of_the_same_data_only() throws IOException {
        applied(store.putInitialize(SYSTEM, true));
        applied(store.putConfig(Map.of("ttl", 40), OptionalLong.empty()));
        applied(store.takeLeaderAfterBootstrap(new MemberName("old"), lease(store).leaseId()));

        open().restart(Optional.of(SYSTEM), Map.of("ttl", 50));
        assertThat(read().leader()).isEmpty();
        assertThat(read().config().orElseThrow().values()).containsEntry("ttl", 40);
        assertThat(get(open().readScopes())).containsExactly(new OperatorStore.Scope("one", false));

        open().restart(Optional.of("7300000000000000002"), Map.of("ttl", 50));
        assertThat(read().initialize()).isEmpty();
        assertThat(read().config().orElseThrow().values()).containsEntry("ttl", 50);

        open().restart(Optional.empty(), Map.of("ttl", 50));
        assertThat(read().config()).isEmpty();
    }

    @Test
    void a_failed_write_leaves_keys_and_lease() throws IOException {
        long lease = lease(store).leaseId();
        applied(store.takeLeaderAfterBootstrap(new MemberName("a"), lease));
        Files.createDirectories(directory.resolve("store.new/in-the-way"));

        assertThat(get(store.beginBootstrap())).isInstanceOf(WriteOutcome.Unknown.class);
        assertThat(get(store.refreshLease(OptionalLong.of(lease))).granted()).isFalse();
        assertThat(read().leader()).isPresent();
    }

    @Test
    void a_damaged_file_is_not_an_empty_store() throws IOException {
        Files.writeString(directory.resolve("store"), "garbage");
        assertThatThrownBy(this::read).hasStackTraceContaining("is damaged. Delete it");
    }
}
