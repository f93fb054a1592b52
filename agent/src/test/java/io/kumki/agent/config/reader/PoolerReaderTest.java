package io.kumki.agent.config.reader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.config.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PoolerReaderTest {

    private final List<String> warnings = new ArrayList<>();

    @Test
    void sessionsAreNeverHeld() {
        assertThat(read("pool_mode", "transaction").holds()).isTrue();
        assertThat(read("pool_mode", "Session").holds()).isFalse();
    }

    @Test
    void transactionModeMustBeNamed() {
        PoolerSettings unnamed = read("max_client_conn", 7);

        assertThat(unnamed.mode()).isEmpty();
        assertThat(unnamed.inMode("session").parameters())
                .containsEntry("max_client_conn", "7")
                .doesNotContainKey("default_pool_size");
        assertThat(unnamed.inMode("transaction").holds()).isTrue();
        assertThat(unnamed.inMode("transaction").parameters())
                .containsEntry("max_client_conn", "7")
                .containsEntry("default_pool_size", "20");
    }

    @Test
    void parametersCannotWeakenLoginsOrTheHold() {
        PoolerSettings settings =
                inTransactionMode(
                        Map.of(
                                "auth_type",
                                "any",
                                "ADMIN_USERS",
                                "app",
                                "verbose",
                                "0\nauth_type = any",
                                "pool_mode",
                                "session",
                                "query_wait_timeout",
                                15,
                                "min_pool_size",
                                2));
        assertThat(settings.parameters())
                .containsOnlyKeys(
                        "pool_mode", "max_client_conn", "default_pool_size", "min_pool_size")
                .containsEntry("pool_mode", "transaction");
        assertThat(warnings).hasSize(5).allMatch(warning -> warning.contains(" is ignored: "));
    }

    private PoolerSettings inTransactionMode(Map<String, Object> parameters) {
        return read(Map.of("enabled", true, "pool_mode", "transaction", "parameters", parameters));
    }

    private PoolerSettings read(String key, Object value) {
        return read(Map.of("enabled", true, key, value));
    }

    private PoolerSettings read(Map<String, Object> section) {
        return PoolerReader.of(Section.of(Map.of("pgbouncer", section)), warnings).orElseThrow();
    }
}
