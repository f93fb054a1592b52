package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DirectoryIdentity;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.Installation;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills a server over whose data directory other data was mounted or moved.
 *
 * <p>Such a server reaches its own data through its working directory, but writes {@code
 * pg_control} by the absolute path. So it damages the other data at its next checkpoint, and in a
 * clean shutdown. It also confirms commits that the data directory doesn't have. The other data
 * gets a {@link CoveredServerMarker}.
 *
 * <p>Calls block, and access the data directory's file system.
 */
public final class CoveredServer {

    private static final Logger LOG = LoggerFactory.getLogger(CoveredServer.class);

    /** Killed processes end in milliseconds. */
    private static final Duration END_LIMIT = Duration.ofSeconds(1);

    private final Installation installation;
    private final ServerProcess process;
    private volatile boolean searched;

    public CoveredServer(Installation installation, ServerProcess process) {
        this.installation = installation;
        this.process = process;
    }

    /** Does nothing if there is no such server. */
    public void kill() throws InterruptedException {
        for (ProcessIdentity server : candidates()) {
            if (isCovered(server.pid())) {
                kill(server);
            }
        }
        searched = true;
    }

    /** The data directory doesn't name a server that was covered before this agent started. */
    private List<ProcessIdentity> candidates() {
        Optional<ProcessIdentity> known = process.postmaster();
        if (known.isPresent() || searched) {
            return known.stream().toList();
        }
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(Orphans::mayBeOfServer)
                .flatMap(pid -> ProcessIdentity.of(pid).stream())
                .toList();
    }

    private boolean isCovered(long pid) {
        Path dataDir = installation.dataDir();
        Optional<DirectoryIdentity> home = DirectoryIdentity.whereWorks(pid);
        return home.isPresent()
                && !home.equals(DirectoryIdentity.of(dataDir))
                && ControlFile.exists(dataDir)
                && PostmasterPid.read(Path.of("/proc/" + pid + "/cwd"))
                        .filter(file -> file.pid() == pid)
                        .filter(file -> leadsToDataDirectory(pid, file.dataDirectory()))
                        .isPresent();
    }

    /** A server in another container may have its own data at the same path. */
    private boolean leadsToDataDirectory(long pid, String path) {
        try {
            Path real = Path.of(path).toRealPath();
            return real.equals(installation.dataDir().toRealPath())
                    && DirectoryIdentity.samePlace(pid, Path.of("/"))
                    && DirectoryIdentity.samePlace(pid, real);
        } catch (IOException | InvalidPathException _) {
            return false; // the path doesn't exist here
        }
    }

    /** The marker comes first, because the next agent can't see a server that is gone. */
    private synchronized void kill(ProcessIdentity server) throws InterruptedException {
        if (!server.alive()) {
            return;
        }
        try {
            CoveredServerMarker.write(installation.dataDir());
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't write "
                                    + CoveredServerMarker.NAME
                                    + "; stop the agent, because this data must not be started");
        }
        process.kill(server);
        LOG.atError()
                .addKeyValue("pid", server.pid())
                .log(
                        "other data was mounted or moved over the running server, so the agent has"
                                + " killed it; mount the volume before the agent starts");
        server.endsWithin(END_LIMIT);
    }
}
