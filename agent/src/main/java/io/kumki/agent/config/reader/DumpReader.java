package io.kumki.agent.config.reader;

import io.kumki.agent.config.DumpSettings;
import io.kumki.config.Section;
import io.kumki.config.schema.DumpKey;
import java.time.Duration;
import java.util.Optional;

/** Reads the {@code dumps} section. */
final class DumpReader {
    private DumpReader() {}

    static Optional<DumpSettings> of(Section root) {
        Section section = DumpKey.SECTION.section(root);
        return DumpKey.DIRECTORY
                .path(section)
                .filter(_ -> DumpKey.ENABLED.flag(section))
                .map(directory ->
                        new DumpSettings(
                                directory.toAbsolutePath(),
                                Duration.ofMinutes(
                                        DumpKey.INTERVAL_MINUTES.integerOrDefault(section)),
                                DumpKey.FILTER.text(section).orElse(""),
                                DumpKey.KEEP_LAST.integerOrDefault(section),
                                DumpKey.KEEP_DAILY.integerOrDefault(section)));
    }
}
