package io.kumki.agent.postgres.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.NewestPrograms;
import io.kumki.agent.postgres.ServerFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CitusPluginIT {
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

            assertThat(CitusPlugin.defaults(installation, Map.of())).isEmpty();
            assertThat(
                            CitusPlugin.defaults(
                                    installation, Map.of(CitusPlugin.LIST, CitusPlugin.WITH_CITUS)))
                    .isNotEmpty();
        }
    }

    private Map<String, String> defaults(Map<String, String> parameters, Path programs) {
        return CitusPlugin.defaults(
                new ServerSetup(
                        new ServerFixture(directory, "a", parameters, Optional.of(programs))
                                .config),
                Map.of());
    }
}
