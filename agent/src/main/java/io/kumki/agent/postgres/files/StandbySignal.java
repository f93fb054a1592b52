package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The file {@code standby.signal}. PostgreSQL ignores its content, and removes it at a promotion.
 * The content tells a demoted primary from other standbys, in case etcd loses its data.
 */
public final class StandbySignal {

    private static final String DEMOTED =
            "# This server was a primary, and hasn't followed another one since.\n";

    private StandbySignal() {}

    /** Whether the data is a primary's own, and not that of a standby or a backup. */
    public static boolean isPrimaryData(Path dataDir) {
        return !DataDirectories.standbySignal(dataDir) && !DataDirectories.backupLabel(dataDir);
    }

    public static boolean marksDemotion(Path dataDir) throws IOException {
        try {
            return ForeignText.read(file(dataDir)).equals(DEMOTED);
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /**
     * @return whether the file changed
     */
    public static boolean write(Path dataDir, boolean hasUpstream) throws IOException {
        if (Files.exists(file(dataDir)) && !(hasUpstream && marksDemotion(dataDir))) {
            return false;
        }
        return AtomicFiles.replace(
                file(dataDir),
                !hasUpstream && isPrimaryData(dataDir) ? DEMOTED : "",
                AtomicFiles.Access.in(dataDir));
    }

    private static Path file(Path dataDir) {
        return dataDir.resolve("standby.signal");
    }
}
