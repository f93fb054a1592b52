package io.kumki.agent.features.image;

import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Switches dumps on for {@code BACKUPS}, a filter, or a volume where other images put them. */
final class DumpVolume {
    private static final String DIRECTORY = "dumps.directory";
    private static final String ENABLED = "dumps.enabled";
    private static final String FOREIGN_FILE = "/config/pg_backup/pg_backup.config";

    private DumpVolume() {}

    static void apply(Draft draft, Container container) throws IOException {
        if (Files.exists(container.file(FOREIGN_FILE))) {
            draft.warn(FOREIGN_FILE + " is ignored: set BACKUP_ONLY_FILTER, or the section dumps");
        }
        Path directory =
                draft.text(DIRECTORY)
                        .map(Path::of)
                        .orElse(container.file("/usr/local/openerp/backups"))
                        .toAbsolutePath();
        Optional<Boolean> flag =
                draft.flag(Variable.BACKUPS)
                        .or(() -> draft.text(ENABLED).flatMap(LenientValues::bool));
        boolean configured = draft.at("dumps") != null;
        boolean mounted = container.inVolume(directory);
        boolean on =
                flag.orElse(
                        configured
                                || draft.get(Variable.BACKUP_ONLY_FILTER).isPresent()
                                || (mounted && Files.isDirectory(directory)));
        if (on && !mounted) {
            String names = draft.names(Variable.BACKUPS, Variable.BACKUP_ONLY_FILTER);
            draft.refuseFirstStart(
                    names.isEmpty() ? DIRECTORY : names,
                    "no dumps can be taken, because "
                            + directory
                            + " isn't in a volume. Mount one there");
        }
        if (configured || (on && mounted)) {
            draft.setDefault(DIRECTORY, directory.toString());
            draft.set(ENABLED, on && mounted, Draft.IMAGE);
            draft.copy(Variable.BACKUP_ONLY_FILTER, "dumps.filter");
        }
    }
}
