package io.kumki.agent.features.backup.recover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.Cancellation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With the real pgBackRest. The tests of whole clusters cover a stanza that has backups. */
class OwnStanzaIT {

    @TempDir Path directory;

    @Test
    void anEmptyRepositoryNeedsNoWait() throws Exception {
        OwnStanza stanza = stanza(Duration.ofDays(1));

        assertThat(stanza.refusesInitdb(new Cancellation())).isEmpty();
        stanza.requireFreeForClone(new Cancellation());
    }

    @Test
    void aRepositoryThatHangsAllowsNeitherInitdbNorAClone() throws Exception {
        Path info =
                Files.createDirectories(directory.resolve("repo/backup/shop"))
                        .resolve("backup.info");
        assertThat(new ProcessBuilder("mkfifo", info.toString()).start().waitFor()).isZero();
        OwnStanza stanza = stanza(Duration.ofSeconds(1));

        assertThatThrownBy(() -> stanza.refusesInitdb(new Cancellation()))
                .hasMessageContaining("didn't answer within 1 s");
        assertThatThrownBy(() -> stanza.requireFreeForClone(new Cancellation()))
                .hasMessageContaining("didn't answer within 1 s");
    }

    private OwnStanza stanza(Duration limit) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("pgbackrest.conf"),
                        "[global]\nrepo1-path=" + directory.resolve("repo") + "\n");
        BackupSettings.Cycle daily = new BackupSettings.Cycle(1, OptionalLong.empty());
        try (ServerFixture server = new ServerFixture(directory, "a")) {
            return new OwnStanza(
                    new BackupSettings(
                            "shop",
                            Optional.of(file),
                            1,
                            daily,
                            daily,
                            Optional.empty(),
                            new BackupSettings.Verify(
                                    Optional.empty(),
                                    Optional.empty(),
                                    "postgres",
                                    Optional.empty(),
                                    Optional.empty()),
                            Optional.empty()),
                    server.config,
                    limit);
        }
    }
}
