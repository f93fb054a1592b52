package io.kumki.agent.backup;

import io.kumki.agent.config.BackupSettings;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Decides from the repository's content which backup is due. Pure. */
final class Schedule {

    /** Named as in pgBackRest. */
    enum Type {
        FULL,
        DIFF,
        INCR
    }

    /** A complete backup in the repository. */
    record Backup(Type type, Instant started, Instant ended) {}

    private Schedule() {}

    /** A missed backup stays due, so the next leader makes up for it. */
    static Optional<Type> due(BackupSettings settings, List<Backup> backups, Instant now) {
        Duration hour = Duration.ofHours(settings.hour());
        Instant next =
                now.minus(hour).truncatedTo(ChronoUnit.DAYS).plus(hour).plus(Duration.ofDays(1));
        if (!has(backups, Type.FULL, next.minus(Duration.ofDays(settings.full().days())))) {
            return Optional.of(Type.FULL);
        }
        Instant since = next.minus(Duration.ofDays(settings.differential().days()));
        return has(backups, Type.FULL, since) || has(backups, Type.DIFF, since)
                ? Optional.empty()
                : Optional.of(Type.DIFF);
    }

    private static boolean has(List<Backup> backups, Type type, Instant since) {
        return backups.stream()
                .anyMatch(backup -> backup.type() == type && !backup.started().isBefore(since));
    }
}
