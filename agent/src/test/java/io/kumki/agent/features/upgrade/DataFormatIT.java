package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.rejoin.TestServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataFormatIT {
    @Test
    void filesMustHaveTheChecksumsOfTheNewControlFile(@TempDir Path home) throws Exception {
        try (TestServer with = TestServer.at(home, "with").create("--data-checksums");
                TestServer without = TestServer.at(home, "without").create("--data-checksums")) {
            DataFormat.mustMatch(with.config(), without.dataDir, with.dataDir);
            without.stop("fast");
            Sandbox.run(
                    "pg_checksums",
                    without.programs()
                            .call(
                                    "pg_checksums",
                                    "--disable",
                                    "--no-sync",
                                    without.dataDir.toString()));

            assertThatThrownBy(() ->
                            DataFormat.mustMatch(with.config(), without.dataDir, with.dataDir))
                    .hasMessageContaining("Run pg_checksums");
            assertThatThrownBy(() ->
                            DataFormat.mustMatch(with.config(), with.dataDir, without.dataDir))
                    .hasMessageContaining("Run pg_checksums");
        }
    }
}
