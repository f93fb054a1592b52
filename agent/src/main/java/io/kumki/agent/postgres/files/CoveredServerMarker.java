package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Marks data that was mounted or moved over a running server. The file is inside that data, so it
 * is gone from the data directory when an operator puts the server's own data back.
 */
public final class CoveredServerMarker {

    public static final String NAME = KumkiFile.COVERED_SERVER.text();

    /** Why marked data isn't used, and what to do. */
    public static final String REFUSAL =
            "this data was mounted or moved over a running server, so a start could silently lose"
                    + " rows. If another member leads, make a new base backup with \"kumkictl"
                    + " reinit\". Otherwise read the file "
                    + NAME
                    + " in the data directory";

    private static final String TEXT =
            """
            This data was mounted or moved over the data directory of a running server.
            That server may have overwritten global/pg_control here, and may have commits that this data lacks.
            The agent has killed that server, and lets no server run on this data. Choose one:

            - If another member leads, replace this data with "kumkictl reinit".
            - If that server's data must continue, unmount or move this data. If it is busy, stop the agent first.
            - If this data must continue, check that global/pg_control hasn't changed since before the mount.
              Only then delete this file. Otherwise move this data away, and restore a backup by hand.
            """;

    private CoveredServerMarker() {}

    public static void write(Path dataDir) throws IOException {
        AtomicFiles.replace(dataDir.resolve(NAME), TEXT, AtomicFiles.Access.in(dataDir));
    }

    public static boolean exists(Path dataDir) {
        return Files.exists(dataDir.resolve(NAME));
    }
}
