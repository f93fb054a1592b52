package io.kumki.agent.config.reader;

import io.kumki.agent.config.BackupSettings;
import io.kumki.dcs.config.Section;
import io.kumki.dcs.config.schema.BackupKey;
import io.kumki.dcs.config.schema.CitusKey;
import io.kumki.dcs.config.schema.NodeKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Reads the {@code backup} section. */
final class BackupReader {

    private BackupReader() {}

    /** Whether the operator has switched backups off, and not just left them out. */
    static boolean declined(Section root) {
        Section section = BackupKey.SECTION.section(root);
        return section.has("enabled") && !BackupKey.ENABLED.flag(section);
    }

    /** Empty unless {@code backup.enabled} is true. */
    static Optional<BackupSettings> of(Section root) {
        Section section = BackupKey.SECTION.section(root);
        if (!BackupKey.ENABLED.flag(section)) {
            return Optional.empty();
        }
        // each Citus group is a PostgreSQL cluster of its own
        String stanza =
                BackupKey.STANZA.text(section).or(() -> NodeKey.SCOPE.text(root)).orElse("")
                        + CitusKey.GROUP
                                .text(CitusKey.SECTION.section(root))
                                .map(group -> "-" + group)
                                .orElse("");
        return Optional.of(
                new BackupSettings(
                        stanza,
                        BackupKey.CONFIG.path(section).map(Path::toAbsolutePath),
                        BackupKey.HOUR.integerOrDefault(section),
                        new BackupSettings.Cycle(
                                BackupKey.FULL_DAYS.integerOrDefault(section),
                                BackupKey.KEEP_FULL.integer(section)),
                        new BackupSettings.Cycle(
                                BackupKey.DIFFERENTIAL_DAYS.integerOrDefault(section),
                                BackupKey.KEEP_DIFFERENTIAL.integer(section)),
                        BackupKey.STANDBY.text(section),
                        verify(BackupKey.VERIFY.section(section))));
    }

    private static BackupSettings.Verify verify(Section section) {
        return new BackupSettings.Verify(
                Optional.of(
                                Duration.ofHours(
                                        BackupKey.VERIFY_INTERVAL_HOURS.integerOrDefault(section)))
                        .filter(Duration::isPositive),
                BackupKey.VERIFY_QUERY.text(section).filter(query -> !query.isBlank()),
                BackupKey.VERIFY_DATABASE.textOrDefault(section),
                BackupKey.VERIFY_DIRECTORY.path(section).map(Path::toAbsolutePath),
                BackupKey.VERIFY_MEMBER.text(section));
    }
}
