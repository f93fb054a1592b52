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

    /**
     * The program that creates clusters of this version. The slower parts of {@code
     * tools/test/run-tests} name {@code quick-initdb}.
     */
    public static final String INITDB = System.getProperty("kumki.it.initdb", BIN + "/initdb");

    /**
     * The same program for every version, as a value of {@code bin_name}. The agent appends it to a
     * version's directory, from which {@code quick-initdb} then reads the version.
     */
    public static final String INITDB_OF_ANY_VERSION =
            INITDB.startsWith(BIN) ? "initdb" : "../".repeat(16) + INITDB.substring(1);

    private InstalledPostgres() {}

    private static String bin(int major) {
        return "/usr/lib/postgresql/" + major + "/bin";
    }
}
