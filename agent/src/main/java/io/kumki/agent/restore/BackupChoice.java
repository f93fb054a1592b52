package io.kumki.agent.restore;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.backup.BackupFiles;
import io.kumki.agent.backup.PgBackRest;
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

    /**
     * Like {@link BaseBackup#before}, among the backups whose files exist. It blocks, and runs on
     * the primary.
     */
    public static BackupChoice before(
            Instant target, List<BaseBackup> usable, PgBackRest tool, JsonNode stanza)
            throws IOException {
        List<BaseBackup> left = new ArrayList<>(usable);
        List<String> incomplete = new ArrayList<>();
        for (Optional<BaseBackup> best = BaseBackup.before(target, left);
                best.isPresent();
                best = BaseBackup.before(target, left)) {
            Optional<String> missing =
                    new BackupFiles(tool, stanza, best.get().label(), best.get().repository())
                            .missing();
            if (missing.isEmpty()) {
                return new BackupChoice(best, incomplete);
            }
            incomplete.add("the backup " + best.get().label() + " lacks " + missing.get());
            left.remove(best.get());
        }
        return new BackupChoice(Optional.empty(), incomplete);
    }
}
