package io.kumki.agent.postgres.files;

import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Tells the next agent that a promotion is under way. PostgreSQL removes its own request file
 * before it replays the last WAL, and looks like any other standby until then.
 *
 * <p>The marker names one postmaster, so it means nothing after a restart or in a copy. It needn't
 * survive a crash of the machine.
 */
public final class PromotionMarker {

    public static final String NAME = KumkiFile.PROMOTING.text();

    private PromotionMarker() {}

    public static void write(Path dataDir, ProcessIdentity postmaster) throws IOException {
        Files.writeString(dataDir.resolve(NAME), text(postmaster));
    }

    public static boolean names(Path dataDir, ProcessIdentity postmaster) throws IOException {
        Path marker = dataDir.resolve(NAME);
        try {
            return Files.exists(marker) && ForeignText.read(marker).equals(text(postmaster));
        } catch (NoSuchFileException _) {
            return false; // the promotion has just ended
        }
    }

    public static void remove(Path dataDir) throws IOException {
        Files.deleteIfExists(dataDir.resolve(NAME));
    }

    private static String text(ProcessIdentity postmaster) {
        return postmaster.pid() + " " + postmaster.startTicks() + "\n";
    }
}
