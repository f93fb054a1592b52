package io.kumki.agent.features.backup.restore;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.PgBackRest;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The backup from which a restore starts. The verdict makes the same choice.
 *
 * @param backup empty if none before the target has its files
 * @param incomplete for each better backup, what it lacks
 */
public record BackupChoice(Optional<BaseBackup> backup, List<String> incomplete) {

    /** Names the first thing that a backup lacks. It blocks. */
    @FunctionalInterface
    public interface Inspection {
        Optional<String> missing(BackupFiles files) throws IOException;
    }

    /** Like {@link BaseBackup#before}, among the backups that pass the inspection. */
    public static BackupChoice before(
            Instant target,
            List<BaseBackup> usable,
            PgBackRest tool,
            JsonNode stanza,
            Inspection inspection)
            throws IOException {
        List<BaseBackup> left = new ArrayList<>(usable);
        List<String> incomplete = new ArrayList<>();
        for (Optional<BaseBackup> best = BaseBackup.before(target, left);
                best.isPresent();
                best = BaseBackup.before(target, left)) {
            Optional<String> missing =
                    inspection.missing(
                            new BackupFiles(
                                    tool, stanza, best.get().label(), best.get().repository()));
            if (missing.isEmpty()) {
                return new BackupChoice(best, incomplete);
            }
            incomplete.add("the backup " + best.get().label() + " lacks " + missing.get());
            left.remove(best.get());
        }
        return new BackupChoice(Optional.empty(), incomplete);
    }

    /** Empty if no backup ended before the target. Fails if all that did are incomplete. */
    public Optional<BaseBackup> whole() throws IOException {
        if (backup.isEmpty() && !incomplete.isEmpty()) {
            throw new IOException(
                    "no backup before that time is complete: " + incomplete.getFirst());
        }
        return backup;
    }
}
