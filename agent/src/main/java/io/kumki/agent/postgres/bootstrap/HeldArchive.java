package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.dcs.cluster.LenientValues;
import java.util.List;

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

    /** For the start of the new server. */
    static List<String> arguments(int major) {
        return major >= WITH_LIBRARY
                ? List.of("--archive_command=", "--archive_library=")
                : List.of("--archive_command=");
    }

    /** Whether the configured server archives, so that it has to be started again at the end. */
    static boolean needed(PostgresConfig config) {
        String mode = config.parameters().getOrDefault("archive_mode", "off");
        return mode.equalsIgnoreCase("always") || LenientValues.bool(mode).orElse(false);
    }
}
