package io.kumki.agent.config.reader;

import io.kumki.agent.config.BackupSettings;
import io.kumki.config.Section;
import io.kumki.config.schema.BackupKey;
import io.kumki.config.schema.BootstrapKey;
import io.kumki.config.schema.CitusKey;
import io.kumki.config.schema.NodeKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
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
        return BackupKey.ENABLED.flag(BackupKey.SECTION.section(root))
                ? Optional.of(withSource(root, Section.of(Map.of())))
                : Optional.empty();
    }

    /** The member's settings, with the stanza and the repository that {@code from_backup} names. */
    static BackupSettings withSource(Section root, Section source) {
        Section section = BackupKey.SECTION.section(root);
        // each Citus group is a PostgreSQL cluster of its own
        String stanza =
                BootstrapKey.FROM_BACKUP_STANZA
                                .text(source)
                                .or(() -> BackupKey.STANZA.text(section))
                                .or(() -> NodeKey.SCOPE.text(root))
                                .orElse("")
                        + CitusKey.GROUP
                                .text(CitusKey.SECTION.section(root))
                                .map(group -> "-" + group)
                                .orElse("");
        return new BackupSettings(
                stanza,
                BootstrapKey.FROM_BACKUP_CONFIG
                        .path(source)
                        .or(() -> BackupKey.CONFIG.path(section))
                        .map(Path::toAbsolutePath),
                BackupKey.HOUR.integerOrDefault(section),
                new BackupSettings.Cycle(
                        BackupKey.FULL_DAYS.integerOrDefault(section),
                        BackupKey.KEEP_FULL.integer(section)),
                new BackupSettings.Cycle(
                        BackupKey.DIFFERENTIAL_DAYS.integerOrDefault(section),
                        BackupKey.KEEP_DIFFERENTIAL.integer(section)),
                BackupKey.STANDBY.text(section),
                verify(BackupKey.VERIFY.section(section)),
                BootstrapKey.FROM_BACKUP_PATH.text(source));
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
