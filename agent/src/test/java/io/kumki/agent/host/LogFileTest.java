package io.kumki.agent.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.LogSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.OptionalInt;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFileTest {

    @TempDir Path dir;

    @Test
    void theCurrentFileKeepsItsNameAndTheNewestOldOneIsNumberOne() throws IOException {
        Files.writeString(dir.resolve("patroni.log"), "before\n");
        write(2, "first\n", "second\n", "third\n", "fourth\n");
        assertThat(dir.resolve("patroni.log")).hasContent("fourth\n");
        assertThat(dir.resolve("patroni.log.1")).hasContent("second\nthird\n");
        assertThat(dir.resolve("patroni.log.2")).hasContent("before\nfirst\n");
        assertThat(dir).isDirectoryNotContaining("glob:**.{0,3,lck}");
    }

    @Test
    void withoutOldFilesTheDiskDoesNotFillUp() throws IOException {
        write(0, "first\n", "second\n", "third\n");
        assertThat(dir.resolve("patroni.log")).hasContent("third\n");
        assertThat(dir.resolve("patroni.log.1")).doesNotExist();
    }

    @Test
    void aNewFileHasTheConfiguredMode() throws IOException {
        write(1, "first\n");
        assertThat(
                        PosixFilePermissions.toString(
                                Files.getPosixFilePermissions(dir.resolve("patroni.log"))))
                .isEqualTo("rw-r-----");
    }

    @Test
    void aMissingDirectoryIsNamed() {
        dir = dir.resolve("missing");
        assertThatThrownBy(() -> write(1, "first\n"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(dir + "/patroni.log can't be opened");
    }

    /** A file takes 13 bytes: two short lines. */
    private void write(int rotated, String... lines) throws IOException {
        LogFile file = new LogFile(new LogSettings.File(dir, OptionalInt.of(0640), rotated, 13));
        file.setFormatter(
                new Formatter() {
                    @Override
                    public String format(LogRecord entry) {
                        return entry.getMessage();
                    }
                });
        for (String line : lines) {
            file.publish(new LogRecord(Level.INFO, line));
        }
        file.close();
    }

    @Test
    void onAFullDiskLinesGoToTheFallback() throws IOException {
        Files.createSymbolicLink(dir.resolve("patroni.log"), Path.of("/dev/full"));
        ByteArrayOutputStream fallback = new ByteArrayOutputStream();
        LogFile file =
                new LogFile(
                        new LogSettings.File(dir, OptionalInt.empty(), 1, 1000),
                        new PrintStream(fallback));
        file.setFormatter(new SimpleFormatter());
        file.publish(new LogRecord(Level.INFO, "first"));
        file.publish(new LogRecord(Level.INFO, "second"));
        file.close();
        assertThat(file.lost()).isEqualTo(2);
        assertThat(fallback.toString(StandardCharsets.UTF_8))
                .containsOnlyOnce("can't write to")
                .contains("first", "second");
    }
}
