package io.kumki.agent.postgres.bootstrap;

import java.util.List;
import java.util.Map;

/**
 * Archives nothing of a new cluster until it is complete. If its bootstrap fails, the next try
 * would otherwise restore what this one has archived, or find its names taken.
 *
 * <p>Without a command PostgreSQL keeps what is due, so the archive has no gap afterwards.
 */
final class HeldArchive {

    /** The first major version with {@code archive_library}. */
    private static final int WITH_LIBRARY = 15;

    private HeldArchive() {}

    /** For the configuration file, where a reload can take them back. */
    static Map<String, String> parameters(int major) {
        return major >= WITH_LIBRARY
                ? Map.of("archive_command", "", "archive_library", "")
                : Map.of("archive_command", "");
    }

    /** For the command line, which also overrides a backup's {@code postgresql.auto.conf}. */
    static List<String> arguments(int major) {
        return parameters(major).keySet().stream().sorted().map(name -> "--" + name + "=").toList();
    }
}
