package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps docs/reference/files.md equal to {@link KumkiFile}. */
class FilesDocumentTest {

    private static final Path PAGE = Path.of("../docs/reference/files.md");

    @Test
    void thePageListsEveryFile() throws IOException {
        StringBuilder page =
                new StringBuilder(
                        """
                        # Kumki's files

                        The agent creates these files and directories next to PostgreSQL's own. An asterisk stands for any text. With a separate `config_dir`,
                        the configuration files are there. `make pages` generates this page.
                        """);
        for (KumkiFile.Place place : KumkiFile.Place.values()) {
            page.append(
                    "\n## "
                            + title(place)
                            + "\n\n| Name | Meaning | May you delete it? |\n|---|---|---|\n");
            Stream.of(KumkiFile.values())
                    .filter(file -> file.place == place)
                    .forEach(file ->
                            page.append(
                                    "| `%s%s` | %s | %s |\n"
                                            .formatted(
                                                    place == KumkiFile.Place.BESIDE
                                                            ? "DATA_DIR"
                                                            : "",
                                                    file.pattern,
                                                    file.meaning,
                                                    file.mayBeDeleted)));
        }
        if (Boolean.getBoolean("kumki.write-files")) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("outdated: run \"make pages\"")
                .isEqualTo(page.toString());
    }

    @Test
    void theClusterTestsNoticeAFileThatIsNotListed(@TempDir Path home) throws IOException {
        Path data = Files.createDirectory(home.resolve("data"));
        for (String name :
                List.of(
                        "data/kumki.generation.7",
                        "data.kumki-agent",
                        "data/kumki.surprise",
                        "data.kumki-other")) {
            Files.createFile(home.resolve(name));
        }
        assertThat(UnlistedFiles.around(data))
                .containsExactlyInAnyOrder("kumki.surprise", "data.kumki-other");
    }

    private static String title(KumkiFile.Place place) {
        return switch (place) {
            case INSIDE -> "In the data directory";
            case OUTSIDE -> "In the WAL directory and in tablespaces";
            case BESIDE -> "Beside the data directory";
            case VOLUME -> "At the top of a container's volume";
            case TEMPORARY -> "Temporary files that a killed agent may leave";
        };
    }
}
