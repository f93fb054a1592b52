package io.kumki.agent.postgres.files;

import io.kumki.agent.linux.DirectoryIdentity;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The content of {@code postmaster.pid}.
 *
 * @param pid negative for a single-user server
 * @param dataDirectory the absolute path with which it was started
 * @param port 0 if not yet written
 * @param socketDirectory of its first unix socket; empty if it has none
 * @param status {@code starting}; {@code ready}, of a hot standby as well; {@code standby}, of a
 *     server that recovers without {@code hot_standby} and accepts no connections; {@code
 *     stopping}; empty if not yet written
 */
public record PostmasterPid(
        long pid,
        String dataDirectory,
        Instant startTime,
        int port,
        Optional<String> socketDirectory,
        String status) {

    /** A process whose start differs by more than this from the file's is another one. */
    private static final Duration TOLERANCE = Duration.ofSeconds(3);

    /** Begins the name of the socket directory of an upgrade's own servers. */
    public static final String UPGRADE_SOCKETS = "kumki-upgrade-socket";

    /** The file in {@code dataDir}; empty if it is missing, unreadable or not complete yet. */
    public static Optional<PostmasterPid> read(Path dataDir) {
        try {
            return parse(ForeignText.read(dataDir.resolve("postmaster.pid")));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Whether a postmaster is running in {@code dataDir}. */
    public static boolean runsIn(Path dataDir) {
        return read(dataDir).flatMap(file -> file.postmaster(dataDir)).isPresent();
    }

    public static Optional<PostmasterPid> parse(String text) {
        List<String> lines = text.lines().map(String::strip).toList();
        if (lines.size() < 3) {
            return Optional.empty();
        }
        try {
            int port =
                    lines.size() > 3 && !lines.get(3).isEmpty()
                            ? Integer.parseInt(lines.get(3))
                            : 0;
            return Optional.of(
                    new PostmasterPid(
                            Long.parseLong(lines.get(0)),
                            lines.get(1),
                            Instant.ofEpochSecond(Long.parseLong(lines.get(2))),
                            port,
                            Optional.of(lines.size() > 4 ? lines.get(4) : "")
                                    .filter(directory -> directory.startsWith("/")),
                            lines.size() > 7 ? lines.get(7) : ""));
        } catch (NumberFormatException | DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Whether the server says that it has started. */
    public boolean accepting() {
        return status.equals("ready") || status.equals("standby");
    }

    /** Whether it lets sessions in; whether it takes writes, only the server itself can say. */
    public boolean ready() {
        return status.equals("ready");
    }

    public boolean stopping() {
        return status.equals("stopping");
    }

    public boolean singleUser() {
        return pid < 0;
    }

    /**
     * The postmaster that wrote the file, if it runs: not a single-user server, not a foreign
     * process that has the number now, not ourselves or our parent or child.
     *
     * <p>Its working directory must be {@code dataDir}, because a copied data directory contains a
     * file that names the original's server. Only a process that can't be inspected is identified
     * by the wall-clock start time in the file.
     */
    public Optional<ProcessIdentity> postmaster(Path dataDir) {
        ProcessHandle self = ProcessHandle.current();
        if (pid <= 0
                || pid == self.pid()
                || self.parent().filter(p -> p.pid() == pid).isPresent()) {
            return Optional.empty();
        }
        return ProcessIdentity.of(pid)
                .filter(process -> isOf(process, dataDir))
                .filter(process -> self.children().noneMatch(child -> child.pid() == pid));
    }

    private boolean isOf(ProcessIdentity process, Path dataDir) {
        Optional<DirectoryIdentity> home = DirectoryIdentity.whereWorks(process.pid());
        return home.isPresent()
                ? home.equals(DirectoryIdentity.of(dataDir))
                : process.startedAbout(startTime, TOLERANCE);
    }

    /** Whether the server is pg_upgrade's, which the loop must not work with. */
    public boolean ofUpgrade() {
        return socketDirectory.filter(name -> name.contains("/" + UPGRADE_SOCKETS)).isPresent();
    }

    public static void mustBeStopped(Path data) throws IOException {
        if (runsIn(data)) {
            throw new IOException("a server is running in " + data + "; stop it");
        }
    }
}
