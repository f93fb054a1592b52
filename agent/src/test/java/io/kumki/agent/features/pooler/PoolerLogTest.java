package io.kumki.agent.features.pooler;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolerLogTest {

    @TempDir private Path memory;
    @TempDir private Path disk;
    private PoolerLog log;

    @BeforeEach
    void create() throws IOException {
        log = new PoolerLog(Files.createDirectory(memory.resolve("primary")));
    }

    @Test
    void theNextAgentContinuesWhereTheLastOneStopped() throws IOException {
        write("one\n");
        log.save(disk);
        write("two\n");

        new PoolerLog(memory.resolve("primary")).save(disk);

        assertThat(kept()).hasContent("one\ntwo\n");
    }

    @Test
    void bothFilesKeepTheirSize() throws IOException {
        for (int i = 0; i < 23; i++) {
            write("x".repeat(PoolerLog.USUAL_BYTES));
            log.save(disk);
        }

        assertThat(file()).isEmptyFile();
        assertThat(kept()).hasSize(3L * PoolerLog.USUAL_BYTES);
        assertThat(disk.resolve("pgbouncer-primary.log.1")).hasSize(PoolerLog.KEPT_BYTES);
        assertThat(disk.toFile().list()).hasSize(2);
    }

    @Test
    void linesWaitForADiskThatRefusesThem() throws IOException {
        write("one\n");
        Files.createDirectory(kept());
        assertThatThrownBy(() -> log.save(disk)).isInstanceOf(IOException.class);
        Files.delete(kept());

        log.save(disk);

        assertThat(kept()).hasContent("one\n");
    }

    /** A pipe without a reader blocks as such a disk does. */
    @Test
    void aDiskThatHangsDoesNotFillTheMemory() throws Exception {
        assertThat(new ProcessBuilder("mkfifo", kept().toString()).start().waitFor()).isZero();
        write("one\n");
        log.saveSoon(Optional.of(disk));
        await().until(() ->
                Thread.getAllStackTraces().keySet().stream()
                        .anyMatch(thread -> thread.getName().equals("pooler-log-copy")));

        write("x".repeat(PoolerLog.MOST_BYTES) + "last\n");

        await().until(() -> {
            log.saveSoon(Optional.of(disk));
            return Files.size(file()) == 0;
        });
        assertThat(memory.resolve("primary/pgbouncer.log.1")).content().endsWith("last\n");
        try (InputStream pipe = Files.newInputStream(kept())) {
            assertThat(pipe.readAllBytes()).asString().startsWith("one\n");
        }
    }

    private void write(String text) throws IOException {
        Files.writeString(file(), text, CREATE, APPEND);
    }

    private Path file() {
        return memory.resolve("primary/pgbouncer.log");
    }

    private Path kept() {
        return disk.resolve("pgbouncer-primary.log");
    }
}
