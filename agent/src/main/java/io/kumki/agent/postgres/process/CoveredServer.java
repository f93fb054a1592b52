package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.DirectoryIdentity;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import java.io.IOException;
import java.nio.file.Files;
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

    private final ServerSetup installation;
    private final ServerProcess process;
    private volatile boolean searched;

    /** The directory in which the marker couldn't be written yet. */
    private volatile Optional<DirectoryIdentity> unmarked = Optional.empty();

    public CoveredServer(ServerSetup installation, ServerProcess process) {
        this.installation = installation;
        this.process = process;
    }

    /** Kills a covered server, and one that was started on marked data. Usually there is none. */
    public void kill() throws InterruptedException {
        if (!ControlFile.exists(installation.dataDir())) {
            if (lacksMarker()) {
                unmarked = Optional.empty(); // a reinit has removed that data
            }
            return; // nothing can be overwritten, and the volume may only be out of reach
        }
        if (lacksMarker()) {
            mark();
        }
        for (ProcessIdentity server : candidates()) {
            if (isCovered(server.pid())) {
                killCovered(server);
            }
        }
        searched = true;
        Optional<ProcessIdentity> running = process.postmaster();
        if (running.isPresent() && refusesData()) {
            kill(running.get(), CoveredServerMarker.REFUSAL);
        }
    }

    /** Whether the data directory is marked, or would be if the marker could be written. */
    public boolean refusesData() {
        return CoveredServerMarker.exists(installation.dataDir()) || lacksMarker();
    }

    private boolean lacksMarker() {
        return unmarked.isPresent()
                && unmarked.equals(DirectoryIdentity.of(installation.dataDir()));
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
        Optional<DirectoryIdentity> home = DirectoryIdentity.whereWorks(pid);
        Optional<DirectoryIdentity> ours = DirectoryIdentity.of(installation.dataDir());
        Path cwd = Path.of("/proc/" + pid + "/cwd");
        return home.isPresent()
                && ours.isPresent()
                && !home.equals(ours)
                // it may be any program's directory, and opening a pipe there would block
                && Files.isRegularFile(cwd.resolve("postmaster.pid"))
                && PostmasterPid.read(cwd)
                        .filter(file -> file.pid() == pid)
                        .filter(file -> leadsToDataDirectory(pid, file.dataDirectory()))
                        .isPresent()
                // a server that is starting may have entered its data directory since the first
                // look
                && home.equals(DirectoryIdentity.whereWorks(pid));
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
    private void killCovered(ProcessIdentity server) throws InterruptedException {
        mark();
        kill(
                server,
                "other data was mounted or moved over the running server. Mount the volume before the agent starts");
    }

    private synchronized void mark() {
        try {
            CoveredServerMarker.write(installation.dataDir());
            unmarked = Optional.empty();
        } catch (IOException e) {
            if (!lacksMarker()) {
                LOG.atError()
                        .addKeyValue("error", e.toString())
                        .log(
                                "can't write "
                                        + CoveredServerMarker.NAME
                                        + ", so a new agent could start this data. Make the data directory writable, or make room there");
            }
            unmarked = DirectoryIdentity.of(installation.dataDir());
        }
    }

    private synchronized void kill(ProcessIdentity server, String reason)
            throws InterruptedException {
        if (server.alive()) {
            process.kill(server);
            LOG.atError()
                    .addKeyValue("pid", server.pid())
                    .addKeyValue("reason", reason)
                    .log("the agent has killed the server to protect the data");
            server.endsWithin(END_LIMIT);
        }
    }
}
