package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Tells whether the server has shut down cleanly. A postmaster removes {@code postmaster.pid} only
 * after its sessions have ended, so such a server leaves no {@link Orphans}.
 *
 * <p>A restored backup has the same files. So they count only if this agent saw the postmaster
 * running, and has never found its files in another state after it ended.
 */
final class CleanExit {

    private final ServerSetup installation;
    private final ServerProcess process;
    private volatile Optional<ProcessIdentity> inDoubt = Optional.empty();

    CleanExit(ServerSetup installation, ServerProcess process) {
        this.installation = installation;
        this.process = process;
    }

    boolean isProven() {
        Optional<ProcessIdentity> last = process.lastSeen();
        if (last.isEmpty() || last.equals(inDoubt) || last.get().alive()) {
            return false;
        }
        boolean clean = filesShowIt();
        if (!clean) {
            inDoubt = last;
        }
        return clean;
    }

    private boolean filesShowIt() {
        if (!Files.notExists(installation.dataDir().resolve("postmaster.pid"))) {
            return false;
        }
        try {
            ClusterState state =
                    ControlFile.read(installation.programs(), installation.dataDir()).state();
            return state == ClusterState.SHUT_DOWN || state == ClusterState.SHUT_DOWN_IN_RECOVERY;
        } catch (IOException _) {
            return false; // the observation of the data directory reports it
        }
    }
}
