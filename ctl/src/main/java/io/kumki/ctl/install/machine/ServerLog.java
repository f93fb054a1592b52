package io.kumki.ctl.install.machine;

import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Template;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * PostgreSQL's log files. They are outside the data directory, so that no copy of the data has
 * them. PostgreSQL can't limit their total size, so systemd deletes the oldest.
 */
public final class ServerLog {

    public static final Path DIRECTORY = Path.of("/var/log/postgresql/kumki");

    /** What all members share. */
    static final Map<String, Object> PARAMETERS =
            Map.of(
                    "logging_collector", "on",
                    "log_rotation_size", "64MB",
                    "log_line_prefix", "%m [%p] %q%u@%d ",
                    "log_min_duration_statement", "1s",
                    "log_lock_waits", "on");

    private static final String WATCH = "kumki-logs.path";
    private static final Path UNITS = Path.of("/etc/systemd/system");

    private ServerLog() {}

    static void writeUnits(InstalledFiles files) throws IOException {
        for (String unit : List.of(WATCH, "kumki-logs.service")) {
            files.write(
                    UNITS.resolve(unit),
                    new Template(unit).with("directory", DIRECTORY).text(),
                    Disk.Access.PUBLIC);
        }
    }

    /** Only Debian's packages let {@code postgres} create the directory itself. */
    public static void start() {
        if (Files.notExists(UNITS.resolve(WATCH))) {
            return; // an installation that logs to the journal
        }
        LocalProgram.require(
                "install",
                "-d",
                "-o",
                "postgres",
                "-g",
                "postgres",
                "-m",
                "0750",
                DIRECTORY.toString());
        LocalProgram.require("systemctl", "enable", "--now", WATCH);
    }

    /** The log files stay. */
    public static void stop() {
        if (Files.exists(UNITS.resolve(WATCH))) {
            LocalProgram.require("systemctl", "disable", "--now", WATCH);
        }
    }
}
