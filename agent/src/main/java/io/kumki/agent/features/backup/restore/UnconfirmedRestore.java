package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import java.io.IOException;
import java.nio.file.Path;

/** The data that a restore keeps until it is confirmed. */
public final class UnconfirmedRestore {

    private UnconfirmedRestore() {}

    /** Blocks. */
    public static boolean existsBeside(Path dataDir) throws IOException {
        return ClusterLinks.entries(DataShelf.of(dataDir).shelf()).stream()
                .anyMatch(ControlFile::exists);
    }
}
