package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The table in the manual is made from {@link ChangedDefault}. */
class EditionsDocumentTest {

    private static final Path PAGE = Path.of("../docs/reference/editions.md");
    private static final String HEAD =
            "| Edition | Of | New default | Before |\n|---|---|---|---|\n";

    @Test
    void theTableHasEveryChange() throws IOException {
        String rows =
                Stream.of(ChangedDefault.values())
                        .map(change ->
                                "| %s | %s | %s | %s |\n"
                                        .formatted(
                                                change.since(),
                                                change.maker().name().toLowerCase(Locale.ROOT),
                                                change.now(),
                                                change.before()))
                        .collect(Collectors.joining());
        String page =
                Files.readString(PAGE)
                        .replaceFirst(
                                "(?m)(^\\| Edition .*\n)(\\|.*\n)+",
                                Matcher.quoteReplacement(HEAD + rows));

        if (Boolean.getBoolean("kumki.write-settings")) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE))
                .as("outdated: run \"make pages\"")
                .contains(HEAD + rows)
                .isEqualTo(page);
    }
}
