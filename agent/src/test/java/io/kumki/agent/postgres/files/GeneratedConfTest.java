package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GeneratedConfTest {

    @Test
    void readsBackWhatItWrote(@TempDir Path directory) throws IOException {
        TreeMap<String, String> settings =
                new TreeMap<>(
                        Map.of("archive_command", "cp '%p' \\x", "port", "5432", "empty", ""));
        Path file = Files.writeString(directory.resolve("c"), GeneratedConf.lines(settings));

        assertThat(GeneratedConf.read(file)).isEqualTo(settings);
    }

    @Test
    void readsTheOtherFormsThatPostgresqlTakes(@TempDir Path directory) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("c"),
                        "# comment = 1\nWork_Mem 4MB # four\nport=1\nport = '2' # two\ninclude 'x'\n");

        assertThat(GeneratedConf.read(file))
                .containsEntry("work_mem", "4MB")
                .containsEntry("port", "2");
    }

    @Test
    void findsChosenSettingsInEveryForm(@TempDir Path directory) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("c"),
                        "\t Work_Mem\t4MB\r\n\nport=1\n#port = 2\nportal = 3\nssl = 'on'\n");

        assertThat(GeneratedConf.read(file, Set.of("work_mem", "port")))
                .isEqualTo(Map.of("work_mem", "4MB", "port", "1"));
    }

    @Test
    void neverBreaksOutOfItsLine() {
        assertThat(GeneratedConf.quoted("a'\nb = 'c")).isEqualTo("'a'' b = ''c'");
    }

    @Test
    void aMissingFileHasNoSettings(@TempDir Path directory) throws IOException {
        assertThat(GeneratedConf.read(directory.resolve("none"))).isEmpty();
    }

    @Test
    void aFileThatCannotBeReadIsNotAnEmptyOne(@TempDir Path inTheWay) {
        assertThatThrownBy(() -> GeneratedConf.read(inTheWay)).isInstanceOf(IOException.class);
    }

    @Test
    void aCommentInLatin1HidesNoSetting(@TempDir Path home) throws IOException {
        Path file =
                Files.writeString(
                        home.resolve("latin.conf"),
                        "# Größe\nwork_mem = '4MB'\n",
                        StandardCharsets.ISO_8859_1);

        assertThat(GeneratedConf.read(file)).containsEntry("work_mem", "4MB");
    }
}
