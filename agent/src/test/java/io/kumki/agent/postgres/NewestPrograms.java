package io.kumki.agent.postgres;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.common.versions.KnownVersions;
import java.nio.file.Files;
import java.nio.file.Path;

/** The newest known PostgreSQL, PgBouncer and pgBackRest, from {@code tools/deps/fetch-newest}. */
public final class NewestPrograms {
    public static final Path HOME = Path.of("/var/tmp/kumki-newest");
    public static final int MAJOR = KnownVersions.POSTGRESQL.newest().numbers().getFirst();
    public static final Path BIN = HOME.resolve(MAJOR + "/bin");
    public static final Path PGBOUNCER = HOME.resolve("pooler/pgbouncer");
    public static final Path PGBACKREST = HOME.resolve("backup/pgbackrest");

    /** Complete installations of 15, 17 and 18, and a pgBackRest that knows only those. */
    public static final Path EARLIER = Path.of("/var/tmp/kumki-upgrade-programs");

    private NewestPrograms() {}

    /** Skips the test if one of them is missing. */
    public static void assumePresent() {
        assumeTrue(
                Files.exists(HOME.resolve("complete"))
                        && Files.exists(EARLIER.resolve(MAJOR - 1 + "/complete")),
                "NOT TESTED: run tools/deps/fetch-newest and tools/deps/fetch-upgrade-programs "
                        + (MAJOR - 1));
    }
}
