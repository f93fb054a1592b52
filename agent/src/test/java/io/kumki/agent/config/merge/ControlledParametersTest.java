package io.kumki.agent.config.merge;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.config.Section;
import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SettingsCheck;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The warnings about a configuration must describe what the members then do. */
class ControlledParametersTest {

    private static final List<String> NAMES =
            List.of(
                    "max_connections",
                    "max_wal_senders",
                    "max_replication_slots",
                    "max_worker_processes",
                    "max_prepared_transactions",
                    "max_locks_per_transaction",
                    "wal_keep_segments",
                    "wal_keep_size",
                    "wal_level",
                    "wal_log_hints",
                    "track_commit_timestamp",
                    "hot_standby");

    private static final List<Object> VALUES =
            List.of(
                    -1,
                    0,
                    1,
                    2,
                    3,
                    4,
                    24,
                    25,
                    31,
                    32,
                    100,
                    2147483648L,
                    "15MB",
                    "16MB",
                    "1GB",
                    true,
                    false,
                    "on",
                    "off",
                    "maybe",
                    "minimal",
                    "replica",
                    "Logical",
                    "");

    @Test
    void limitsAreTheOnesThatTheCheckOfSettingsTells() throws Exception {
        NodeConfig node = NodeConfigReader.read(Configs.local(Configs.MINIMAL)).config();
        for (String name : NAMES) {
            assertThat(ControlledParameters.controlled(name)).as(name).isTrue();
            for (Object value : VALUES) {
                ParameterMerge merged =
                        new ParameterMerge(
                                node,
                                Section.of(Map.of("parameters", Map.of(name, value))),
                                ServerRole.PRIMARY);
                List<ConfigWarning> replaced = merged.warnings();
                // the server's version decides about the number of locks, so the merge leaves it
                // out
                String taken =
                        merged.parameters().getOrDefault(name, "64, or 128 from PostgreSQL 19 on");
                List<String> told =
                        SettingsCheck.findings(
                                Map.of("postgresql", Map.of("parameters", Map.of(name, value))));
                assertThat(told).as("%s: %s", name, value).hasSameSizeAs(replaced);
                if (!told.isEmpty()) {
                    assertThat(told.getFirst())
                            .endsWith(
                                    "members take "
                                            + ("hot_standby".equals(taken) ? "replica" : taken));
                }
            }
        }
    }
}
