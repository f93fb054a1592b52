package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * A hidden directory inside the data directory, in which a backup is restored and replayed. The
 * data directory counts as empty meanwhile. So no agent starts a half-restored backup, even where
 * no marker survives a kill.
 */
record StagedBackup(ServerSetup installation) {

    private static final String CONTROL = "global";

    Path path() {
        return installation.dataDir().toAbsolutePath().resolve(KumkiFile.FROM_BACKUP.text());
    }

    Path create() throws IOException {
        return Files.createDirectories(path(), AtomicFiles.PRIVATE_DIRECTORY);
    }

    /** The control file comes last, because no server starts without it. */
    void install() throws IOException {
        Path dataDir = installation.dataDir();
        if (AtomicFiles.Access.in(path()) != AtomicFiles.Access.in(dataDir)) {
            Files.setPosixFilePermissions(dataDir, Files.getPosixFilePermissions(path()));
        }
        for (Path entry : ClusterLinks.entries(path())) {
            Path target = dataDir.resolve(ClusterLinks.name(entry));
            if (!entry.endsWith(CONTROL) && !DataRemoval.isTheVolumes(target)) {
                AtomicFiles.rename(entry, target);
            }
        }
        AtomicFiles.rename(path().resolve(CONTROL), dataDir.resolve(CONTROL));
        DataRemoval.deleteTree(path());
    }

    /**
     * Also ends the programs that a killed agent has left. No client has ever written to this data.
     */
    void remove() throws IOException {
        if (Files.isDirectory(path(), LinkOption.NOFOLLOW_LINKS)) {
            MarkedProcesses.OF_COPY.killExceptServers(path());
            IsolatedServer.stopLeftover(installation, path());
            MarkedProcesses.OF_COPY.kill(path());
            DataRemoval.remove(path());
        }
    }
}
