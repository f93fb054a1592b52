package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.restapi.BackupControl.BackupType;
import io.kumki.restapi.BackupControl.Stored;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides from the repository's content which backup is due. Pure. */
final class Schedule {

    private Schedule() {}

    /** A missed backup stays due, so the next leader makes up for it. */
    static Optional<BackupType> due(BackupSettings settings, List<Stored> backups, Instant now) {
        Duration hour = Duration.ofHours(settings.hour());
        Instant next =
                now.minus(hour).truncatedTo(ChronoUnit.DAYS).plus(hour).plus(Duration.ofDays(1));
        if (!has(backups, BackupType.FULL, next.minus(Duration.ofDays(settings.full().days())))) {
            return Optional.of(BackupType.FULL);
        }
        Instant since = next.minus(Duration.ofDays(settings.differential().days()));
        return has(backups, BackupType.FULL, since) || has(backups, BackupType.DIFF, since)
                ? Optional.empty()
                : Optional.of(BackupType.DIFF);
    }

    static Optional<Stored> newest(List<Stored> backups) {
        return backups.stream().max(Comparator.comparing(Stored::ended));
    }

    private static boolean has(List<Stored> backups, BackupType type, Instant since) {
        return backups.stream()
                .anyMatch(backup -> backup.type() == type && !backup.started().isBefore(since));
    }
}
