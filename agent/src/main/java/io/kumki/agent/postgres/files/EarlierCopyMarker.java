package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file that marks an {@link io.kumki.ha.history.EarlierCopy}. It is inside the data directory,
 * so it stays with that data if an operator puts the real data back.
 */
public final class EarlierCopyMarker {

    public static final String NAME = KumkiFile.EARLIER_COPY.text();

    private static final String TEXT =
            """
            This data was started as a primary, although it lacked WAL that this member had written.
            The agent doesn't start it. Put the real data back, or replace it with "kumkictl reinit".

            If this data must lead, and all later commits may be lost:
            1. Stop all other members.
            2. Delete this file, and end maintenance mode.
            3. If this member doesn't lead by itself, run "kumkictl failover --candidate NAME".
            4. Start the other members with empty data directories.
            """;

    private EarlierCopyMarker() {}

    public static boolean exists(Path dataDir) {
        return Files.exists(dataDir.resolve(NAME));
    }

    public static void write(Path dataDir) throws IOException {
        AtomicFiles.replace(dataDir.resolve(NAME), TEXT, AtomicFiles.Access.in(dataDir));
    }

    public static void remove(Path dataDir) throws IOException {
        if (Files.deleteIfExists(dataDir.resolve(NAME))) {
            AtomicFiles.flush(dataDir);
        }
    }
}
