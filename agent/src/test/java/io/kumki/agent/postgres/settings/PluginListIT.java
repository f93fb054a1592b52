package io.kumki.agent.postgres.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.NewestPrograms;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.Cancellation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginListIT {
    private static final Map<String, String> CITUS =
            Map.of("shared_preload_libraries", "citus,pg_cron");

    @TempDir Path directory;

    @Test
    void citusIsAllowedOnlyWhereTheServerHasTheList() throws Exception {
        NewestPrograms.assumePresent();
        Path older = Files.createDirectory(directory.resolve("older"));
        Files.writeString(
                        older.resolve("postgres"),
                        """
                        #!/bin/sh
                        echo 'LOG:  unrecognized configuration parameter "output_plugin_libraries" in file "x" line 1' >&2
                        exit 1
                        """)
                .toFile()
                .setExecutable(true);

        assertThat(defaults(CITUS, NewestPrograms.BIN))
                .containsEntry("output_plugin_libraries", "pgoutput, test_decoding, citus");
        assertThat(defaults(Map.of(), NewestPrograms.BIN)).isEmpty();
        assertThat(defaults(CITUS, older)).isEmpty();
    }

    @Test
    void aRunningServerGetsNoNewParameterBecauseItMayBeOlderThanItsPrograms() {
        NewestPrograms.assumePresent();
        try (ServerFixture running =
                new ServerFixture(directory, "a", Map.of(), Optional.of(NewestPrograms.BIN))
                        .bootstrapped()) {
            ServerSetup installation = new ServerSetup(running.config(CITUS));

            assertThat(PluginList.defaults(installation, Map.of())).isEmpty();
            assertThat(PluginList.defaults(installation, Map.of(PluginList.LIST, "pgoutput")))
                    .isNotEmpty();
        }
    }

    @Test
    void aRestartAllowsAnInstalledPlugin() throws Exception {
        NewestPrograms.assumePresent();
        try (ServerFixture running =
                new ServerFixture(
                                directory,
                                "a",
                                Map.of("dynamic_library_path", "$libdir:" + directory),
                                Optional.of(NewestPrograms.BIN))
                        .bootstrapped()) {
            Files.createFile(directory.resolve("wal2json.so"));

            ServerFixture.expectDone(
                    running.server.restart(Duration.ofMinutes(1), new Cancellation()));

            assertThat(running.query("SHOW output_plugin_libraries"))
                    .isEqualTo("pgoutput, test_decoding, wal2json");
        }
    }

    private Map<String, String> defaults(Map<String, String> parameters, Path programs) {
        return PluginList.defaults(
                new ServerSetup(
                        new ServerFixture(directory, "a", parameters, Optional.of(programs))
                                .config),
                Map.of());
    }
}
