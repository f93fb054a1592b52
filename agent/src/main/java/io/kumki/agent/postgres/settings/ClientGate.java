package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Blocks clients by replacing {@code pg_hba.conf}. The original is saved under another name, and
 * clients count as blocked while that file exists. So a restarted agent, or one with a copy of this
 * data directory, can admit them again.
 *
 * <p>Each step may be repeated after a crash. Callers must not run concurrently.
 */
final class ClientGate {

    /** The original {@code pg_hba.conf}. */
    private static final String ASIDE = KumkiFile.OPEN_ACCESS.text();

    /**
     * Rejects all other clients. It also keeps the file from being empty, which PostgreSQL refuses.
     */
    private static final String LAST_LINES = "local all all reject\nhost all all all reject\n";

    static final String FIRST_LINE =
            "# Kumki holds clients off until standbys have confirmed the end of the log.";

    private final ServerSetup installation;

    ClientGate(ServerSetup installation) {
        this.installation = installation;
    }

    boolean closed() {
        return Files.exists(aside());
    }

    /** From the next start or reload, {@code file} admits only the cluster's own roles. */
    void close(Path file) throws IOException {
        String open = isNarrowed(file) && closed() ? ForeignText.read(aside()) : read(file);
        AtomicFiles.replace(aside(), open, installation.access(aside()));
        narrow(file, open.lines().toList());
    }

    /** Writes {@code pg_hba.conf} for what is configured now. */
    boolean narrow(Path file, List<String> lines) throws IOException {
        return AtomicFiles.replace(file, narrowed(lines), installation.access(file));
    }

    /** The rules of the original {@code pg_hba.conf} that remain while clients are blocked. */
    String narrowed(List<String> lines) {
        StringBuilder text = new StringBuilder(FIRST_LINE).append('\n');
        HeldOffAccess.of(lines, roles()).forEach(line -> text.append(line).append('\n'));
        return text.append(LAST_LINES).toString();
    }

    /** Restores the original, unless the file was rewritten in the meantime. */
    void putBack(Path file) throws IOException {
        if (closed() && isNarrowed(file)) {
            AtomicFiles.replace(file, ForeignText.read(aside()), installation.access(file));
        }
    }

    /** Records that clients are admitted. Call it after a reload, or while the server is down. */
    void opened() throws IOException {
        if (Files.deleteIfExists(aside())) {
            AtomicFiles.flush(installation.dataDir());
        }
    }

    private Path aside() {
        return installation.dataDir().resolve(ASIDE);
    }

    private static boolean isNarrowed(Path file) throws IOException {
        return Files.isRegularFile(file) && ForeignText.read(file).startsWith(FIRST_LINE);
    }

    private static String read(Path file) throws IOException {
        return Files.isRegularFile(file) ? ForeignText.read(file) : "";
    }

    /** Without a name libpq takes that of the operating system's user. */
    private SortedSet<String> roles() {
        PostgresConfig config = installation.config();
        SortedSet<String> roles = new TreeSet<>();
        for (Credentials role :
                List.of(config.superuser(), config.replication(), config.rewind())) {
            roles.add(role.username().orElse(System.getProperty("user.name", "postgres")));
        }
        return roles;
    }
}
