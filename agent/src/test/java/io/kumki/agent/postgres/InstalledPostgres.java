package io.kumki.agent.postgres;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;

/** The newest PostgreSQL that this machine's packages provide. */
public final class InstalledPostgres {

    public static final int MAJOR =
            IntStream.rangeClosed(12, 99)
                    .filter(major -> Files.exists(Path.of(bin(major), "postgres")))
                    .max()
                    .orElseThrow(() ->
                            new IllegalStateException("PostgreSQL isn't installed: run make deps"));

    public static final String BIN = bin(MAJOR);

    private InstalledPostgres() {}

    private static String bin(int major) {
        return "/usr/lib/postgresql/" + major + "/bin";
    }
}
