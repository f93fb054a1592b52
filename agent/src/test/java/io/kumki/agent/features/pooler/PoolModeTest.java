package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.config.HostPort;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.DynamicConfig;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PoolModeTest {

    private static final PoolerSettings UNNAMED =
            new PoolerSettings(
                    "pgbouncer",
                    new HostPort("127.0.0.1", 6432),
                    Optional.empty(),
                    Optional.empty(),
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(15),
                    Optional.empty(),
                    new TreeMap<>());

    private final Map<String, Object> stored = new HashMap<>(Map.of("ttl", 30));

    @Test
    void theDefaultIsSessionModeWithoutAHold() {
        PoolMode mode = member();
        assertThat(mode.of(UNNAMED)).as("before the search").isEmpty();

        mode.earlierClientsFound(false);
        turn(mode);

        assertThat(mode.of(UNNAMED)).contains("session");
        assertThat(mode.applyTo(UNNAMED).holds()).isFalse();
        assertThat(stored).containsOnlyKeys("ttl");
    }

    @Test
    void oneMemberWithEarlierClientsKeepsTransactionModeForAll() {
        PoolMode used = member();
        PoolMode unused = member();
        used.earlierClientsFound(true);
        unused.earlierClientsFound(false);

        turn(used);
        turn(unused);

        assertThat(stored).containsEntry("pool_mode", "transaction").containsEntry("ttl", 30);
        assertThat(used.applyTo(UNNAMED).holds()).isTrue();
        assertThat(unused.of(UNNAMED)).contains("transaction");
    }

    @Test
    void anExplicitSettingWins() {
        stored.put("pool_mode", "session");
        PoolMode mode = member();
        mode.earlierClientsFound(true);

        turn(mode);

        assertThat(stored).containsEntry("pool_mode", "session");
        assertThat(mode.of(UNNAMED)).contains("session");
        assertThat(mode.of(UNNAMED.inMode("statement"))).contains("statement");
    }

    private PoolMode member() {
        return new PoolMode(
                () -> stored,
                (values, _) -> {
                    stored.putAll(values);
                    return Future.succeededFuture(new WriteOutcome.Applied(2));
                });
    }

    private void turn(PoolMode mode) {
        mode.observe(UNNAMED, Optional.of(new DynamicConfig(stored, 1)));
    }
}
