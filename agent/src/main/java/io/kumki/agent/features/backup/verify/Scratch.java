package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.Renames;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The directory that holds all of a verification's data. Calls block.
 *
 * @param stem the path to which the suffixes of the directory and of the result file are appended
 */
record Scratch(PostgresConfig postgres, Path stem) {

    private static final String HOME_PREFIX = "kumki-verify";

    /** Several members may share a configured directory. */
    static Scratch of(PostgresConfig postgres, Optional<Path> directory) throws IOException {
        Path live = Renames.behindLinks(postgres.files().dataDir());
        if (directory.isEmpty()) {
            return new Scratch(postgres, live);
        }
        String name =
                URLEncoder.encode(
                        postgres.clusterName() + "." + postgres.memberName(),
                        StandardCharsets.UTF_8);
        Path stem = Renames.behindLinks(directory.get()).resolve(name);
        if (stem.startsWith(live)) {
            throw new CannotVerify(
                    "backup.verify.directory = "
                            + directory.get()
                            + " is inside the data directory; choose one outside it");
        }
        return new Scratch(postgres, stem);
    }

    Path path() {
        return Path.of(stem + KumkiFile.VERIFY.text());
    }

    Path data() {
        return path().resolve("data");
    }

    ResultFile results() {
        return new ResultFile(Path.of(stem + KumkiFile.VERIFIED.text()));
    }

    /**
     * The server's home is elsewhere, because a socket's path must be short. A link records where.
     */
    ServerHome create() throws IOException {
        remove();
        if (!Files.isWritable(stem.resolveSibling("."))) {
            throw new CannotVerify(
                    "the agent can't write to "
                            + stem.getParent()
                            + "; set backup.verify.directory to an existing directory that its user owns");
        }
        for (Path directory : List.of(path(), data())) {
            Files.createDirectory(directory, AtomicFiles.PRIVATE_DIRECTORY);
        }
        ServerHome home = ServerHome.create(HOME_PREFIX);
        Files.createSymbolicLink(path().resolve("home"), home.path());
        return home;
    }

    /** Lets {@link #remove} find the program after the agent was killed. */
    ProgramCall marked(ProgramCall call) {
        return call.with(MarkedProcesses.OF_COPY.variable(), data().toString());
    }

    /**
     * Ends all processes that work here, and deletes the directory without following links.
     *
     * @return whether it existed
     */
    boolean remove() throws IOException {
        if (!Files.isDirectory(path(), LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        MarkedProcesses.OF_COPY.killExceptServers(data());
        IsolatedServer.stopLeftover(new ServerSetup(postgres), data());
        MarkedProcesses.OF_COPY.kill(data());
        Path link = path().resolve("home");
        if (Files.isSymbolicLink(link) && Files.exists(link)) {
            Path home = Files.readSymbolicLink(link);
            if (ClusterLinks.name(home).startsWith(HOME_PREFIX)) {
                new ServerHome(home).close();
            }
        }
        Confinement.lift(data());
        DataRemoval.deleteTree(path());
        return true;
    }
}
