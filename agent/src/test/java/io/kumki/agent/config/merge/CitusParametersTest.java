package io.kumki.agent.config.merge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CitusParametersTest {

    @Test
    void citusIsLoadedFirstAndGetsWhatItNeeds() {
        var parameters =
                new TreeMap<>(
                        Map.of(
                                "shared_preload_libraries",
                                "pg_cron, \"$libdir/citus\" ,citus",
                                "max_connections",
                                "70",
                                "max_prepared_transactions",
                                "0",
                                "unix_socket_directories",
                                "/run"));

        CitusParameters.apply(parameters, "db1", false);

        assertThat(parameters)
                .containsEntry("shared_preload_libraries", "citus,pg_cron")
                .containsEntry("max_prepared_transactions", "140")
                .containsEntry("wal_level", "logical")
                .containsEntry("citus.local_hostname", "db1");
    }

    @Test
    void theUsersLimitAndSocketAreKept() {
        var parameters =
                new TreeMap<>(
                        Map.of(
                                "max_prepared_transactions",
                                "9",
                                "output_plugin_libraries",
                                "wal2json",
                                "unix_socket_directories",
                                "., /run"));

        CitusParameters.apply(parameters, "db1", true);

        assertThat(parameters)
                .containsEntry("max_prepared_transactions", "9")
                .containsEntry("output_plugin_libraries", "wal2json, citus")
                .containsEntry("citus.local_hostname", "/run");
    }
}
