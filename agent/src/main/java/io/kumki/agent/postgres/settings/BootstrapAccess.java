package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages {@code pg_hba.conf} during a custom bootstrap. It admits only the agent, whatever roles
 * and rules the restored cluster has. The server's socket must be private, because the agent needs
 * no password there. These temporary rules must not outlive the bootstrap.
 *
 * <p>The original is saved twice. The copy in the data directory marks a bootstrap in progress. The
 * copy beside {@code pg_hba.conf} lets any agent restore a separate configuration directory after
 * the data directory is gone. An empty copy means that there was no original, since PostgreSQL
 * refuses an empty file.
 */
public final class BootstrapAccess {

    private static final Logger LOG = LoggerFactory.getLogger(BootstrapAccess.class);

    private static final String FILE = "pg_hba.conf";
    private static final String SAVED = KumkiFile.SAVED_ACCESS.text();

    private final ServerSetup installation;

    public BootstrapAccess(ServerSetup installation) {
        this.installation = installation;
    }

    /** Whether {@code pg_hba.conf} in {@code dataDir} is the one of a custom bootstrap. */
    public static boolean runs(Path dataDir) {
        return Files.exists(dataDir.resolve(SAVED));
    }

    private Path marker() {
        return installation.dataDir().resolve(SAVED);
    }

    private Path file() {
        return installation.inConfigDir(FILE);
    }

    private Path beside() {
        return installation.inConfigDir(SAVED);
    }

    /** Whether there are any rules for the time after the bootstrap. */
    public boolean hasSuccessor() throws IOException {
        PostgresConfig config = installation.config();
        return !config.pgHba().isEmpty()
                || config.parameters().containsKey("hba_file")
                || filled(beside())
                || filled(marker())
                || filled(file())
                || filled(installation.dataDir().resolve(FILE));
    }

    private static boolean filled(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) > 0;
    }

    /** Saves the original, once, and admits only the agent. */
    public void restrict() throws IOException {
        Path file = file();
        if (!runs(installation.dataDir())) {
            // an older copy beside it is left over from an interrupted bootstrap
            Path original = Files.exists(beside()) ? beside() : file;
            String content = Files.exists(original) ? ForeignText.read(original) : "";
            AtomicFiles.replace(marker(), content, access(marker()));
            AtomicFiles.replace(beside(), content, access(beside()));
        }
        PostgresConfig config = installation.config();
        List<String> lines = new ArrayList<>();
        String superuser = config.superuser().username().map(Sql::identifier).orElse("all");
        String replication = config.replication().username().map(Sql::identifier).orElse("all");
        for (String from :
                List.of(
                        "host %s %s 127.0.0.1/32",
                        "host %s %s ::1/128",
                        "host %s %s samehost", // for a server that doesn't listen on loopback
                        "local %s %s")) {
            String method = from.startsWith("local") ? " trust" : " md5";
            lines.add(from.formatted("all", superuser) + method);
            lines.add(from.formatted("replication", replication) + method);
        }
        AtomicFiles.replace(file, String.join("\n", lines) + "\n", access(file));
    }

    /**
     * Restores what {@link #restrict} saved. Without an original, it removes the temporary file. A
     * running server must be restarted afterwards.
     *
     * @return whether there was something to put back
     */
    public boolean putBack() throws IOException {
        Path saved = Files.exists(beside()) ? beside() : marker();
        if (!Files.exists(saved)) {
            return false;
        }
        String original = ForeignText.read(saved);
        if (original.isEmpty()) {
            Files.deleteIfExists(file());
        } else {
            AtomicFiles.replace(file(), original, access(file()));
        }
        AtomicFiles.flush(installation.config().files().configDir());
        Files.deleteIfExists(beside());
        // last, because this file keeps other callers from doing the same concurrently
        if (Files.deleteIfExists(marker())) {
            AtomicFiles.flush(installation.dataDir());
        }
        return true;
    }

    /** Cleans up after an interrupted bootstrap whose data directory was removed by hand. */
    static void endLeftOver(ServerSetup installation) throws IOException {
        BootstrapAccess access = new BootstrapAccess(installation);
        if (!runs(installation.dataDir()) && access.putBack()) {
            LOG.atWarn()
                    .addKeyValue("file", access.file())
                    .log("removing the access rules of an interrupted bootstrap");
        }
    }

    private AtomicFiles.Access access(Path path) throws IOException {
        Path dataDir = installation.dataDir();
        return path.startsWith(dataDir) ? AtomicFiles.Access.in(dataDir) : AtomicFiles.Access.OWNER;
    }
}
