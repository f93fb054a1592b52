package io.kumki.agent.features.pooler;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the versions of PgBouncer that the settings must suit. After an update of its package, the
 * old program keeps running, and the new one starts after the next crash or reboot. Calls block.
 */
final class PoolerVersions {

    private static final Logger LOG = LoggerFactory.getLogger(PoolerVersions.class);

    private static final Pattern PORT = Pattern.compile("(?m)^listen_port = (\\d+)$");

    /**
     * @param oldest decides which settings exist. An unknown one would fail each reload, and the
     *     pooler would no longer follow the primary
     * @param newest such as 126 for 1.26. It decides which protections are needed
     */
    record Range(PgBouncerProgram oldest, int newest) {}

    private record Running(String pid, int version) {}

    private final Path directory;
    private final Map<String, Running> byPort = new HashMap<>();
    private @Nullable PgBouncerProgram installed;
    private long modifiedMillis;

    PoolerVersions(Path directory) {
        this.directory = directory;
    }

    Range of(String path) throws IOException {
        // the time is 0 for a program from the PATH, and for one that was removed
        long now = Path.of(path).toFile().lastModified();
        if (installed == null
                || !installed.path().equals(path)
                || now != 0 && now != modifiedMillis) {
            installed = PgBouncerProgram.at(path);
            modifiedMillis = now;
        }
        PgBouncerProgram oldest = installed;
        int newest = installed.version();
        for (String port : List.of("primary", "standby")) {
            int version = running(port, path).orElse(installed.version());
            oldest = version < oldest.version() ? new PgBouncerProgram(path, version) : oldest;
            newest = Math.max(newest, version);
        }
        return new Range(oldest, newest);
    }

    /** Empty if no process runs, or if it will be replaced because the setting has changed. */
    private Optional<Integer> running(String port, String path) {
        Path home = directory.resolve(port);
        try {
            String ini = Files.readString(home.resolve("pgbouncer.ini"));
            Matcher number = PORT.matcher(ini);
            if (!ini.startsWith(PoolerDriver.heading(path)) || !number.find()) {
                return Optional.empty();
            }
            String pid = Files.readString(home.resolve("pgbouncer.pid"));
            Running known = byPort.get(port);
            if (known == null || !known.pid().equals(pid)) {
                known = new Running(pid, ask(home.resolve(".s.PGSQL." + number.group(1))));
                byPort.put(port, known);
            }
            return Optional.of(known.version());
        } catch (IOException e) {
            // the driver reports a process that should run and doesn't answer
            LOG.atDebug().setCause(e).log("no running PgBouncer reports its version");
            return Optional.empty();
        }
    }

    private static int ask(Path socket) throws IOException {
        try (AdminConsole admin = new AdminConsole(socket)) {
            String answer = admin.run("SHOW VERSION").toString();
            int version = PgBouncerProgram.versionIn(answer);
            if (version == 0) {
                throw new IOException("PgBouncer reports no version: " + answer);
            }
            return version;
        }
    }
}
