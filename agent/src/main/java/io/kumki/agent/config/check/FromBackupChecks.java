package io.kumki.agent.config.check;

import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.BackupKey;
import io.kumki.config.schema.BootstrapKey;
import io.kumki.config.schema.KnownKeys;
import io.kumki.config.schema.NodeKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the keys of {@code bootstrap.from_backup} that contradict each other, or other sections.
 */
final class FromBackupChecks {

    private final Section root;
    private final Section section;
    private final List<Problem> problems = new ArrayList<>();

    private FromBackupChecks(Section root) {
        this.root = root;
        this.section = BootstrapKey.FROM_BACKUP.section(BootstrapKey.SECTION.section(root));
    }

    static List<Problem> problems(Map<String, ?> tree) {
        FromBackupChecks checks = new FromBackupChecks(Section.of(tree));
        // with a command, it is a custom method that has the same name
        if (ConfigValidator.isSection(tree, "bootstrap.from_backup")
                && !checks.section.has("command")) {
            checks.mode();
            checks.target();
            checks.spelling(tree);
        }
        return checks.problems;
    }

    private void mode() {
        Section backup = BackupKey.SECTION.section(root);
        String mode = BootstrapKey.FROM_BACKUP_MODE.text(section).orElse("");
        if (mode.isEmpty()) {
            refuse(
                    BootstrapKey.FROM_BACKUP_MODE,
                    "is missing; write recovery if the original cluster is lost, or clone for a copy beside it");
        } else if (mode.equalsIgnoreCase("recovery")) {
            recovery(backup);
        } else if (mode.equalsIgnoreCase("clone")
                && BackupKey.ENABLED.flag(backup)
                && !hasOtherSource(backup)) {
            refuse(
                    BootstrapKey.FROM_BACKUP_MODE,
                    "the clone's own backups would go into its source; give the clone another scope or backup.stanza, and name the source in bootstrap.from_backup.stanza or .path");
        }
        if (Section.at(root.values(), "bootstrap.dcs.standby_cluster") != null) {
            refuse(
                    BootstrapKey.FROM_BACKUP_MODE,
                    "a standby cluster copies its remote instead; remove bootstrap.dcs.standby_cluster or bootstrap.from_backup");
        }
    }

    private void recovery(Section backup) {
        if (!BackupKey.ENABLED.flag(backup)) {
            refuse(
                    BootstrapKey.FROM_BACKUP_MODE,
                    "a recovery continues the backups; set backup.enabled: true, or use the mode clone");
        }
        if (hasOtherSource(backup)) {
            refuse(
                    BootstrapKey.FROM_BACKUP_MODE,
                    "a recovery reads the stanza that it continues; remove stanza, path and config here, and point this member's own backups at that stanza");
        }
    }

    private boolean hasOtherSource(Section backup) {
        return BootstrapKey.FROM_BACKUP_PATH.isSet(section)
                || differs(BootstrapKey.FROM_BACKUP_CONFIG, BackupKey.CONFIG.text(backup))
                || differs(
                        BootstrapKey.FROM_BACKUP_STANZA,
                        BackupKey.STANZA.text(backup).or(() -> NodeKey.SCOPE.text(root)));
    }

    private boolean differs(BootstrapKey key, Optional<String> own) {
        return key.isSet(section) && !key.text(section).equals(own);
    }

    private void target() {
        boolean time = BootstrapKey.FROM_BACKUP_TIME.isSet(section);
        boolean point = BootstrapKey.FROM_BACKUP_RESTORE_POINT.isSet(section);
        if (time && point) {
            refuse(BootstrapKey.FROM_BACKUP_TIME, "restore_point is set too; remove one of them");
        }
    }

    /** Elsewhere this is a warning. Here, an ignored key would restore the wrong data. */
    private void spelling(Map<String, ?> tree) {
        KnownKeys.unknown(tree).stream()
                .filter(path -> path.startsWith("bootstrap.from_backup."))
                .forEach(path ->
                        problems.add(new Problem(path, "", "is unknown; correct or remove it")));
    }

    private void refuse(BootstrapKey key, String message) {
        problems.add(new Problem(key.setting().path(), key.text(section).orElse(""), message));
    }
}
