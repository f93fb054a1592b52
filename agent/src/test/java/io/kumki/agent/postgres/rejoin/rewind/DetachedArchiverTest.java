package io.kumki.agent.postgres.rejoin.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DetachedArchiverTest {

    @Test
    void endsOnlyTheProcessOfThisDirectory(@TempDir Path home) throws Exception {
        Path data = Files.createDirectory(home.resolve("data"));
        Process own = start(data);
        Process other = start(home.resolve("data2"));
        try {
            DetachedArchiver.end(data);

            assertThat(own.waitFor(30, TimeUnit.SECONDS)).isTrue();
            assertThat(other.isAlive()).isTrue();
        } finally {
            own.destroyForcibly();
            other.destroyForcibly();
        }
    }

    /** Its last arguments are those of pgBackRest's process. */
    private static Process start(Path data) throws IOException {
        Process process =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "echo; read -r line",
                                "archive-push:async",
                                data + "/pg_wal")
                        .start();
        assertThat(process.getInputStream().read()).isEqualTo('\n');
        return process;
    }
}
