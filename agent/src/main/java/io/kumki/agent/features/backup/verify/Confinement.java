package io.kumki.agent.features.backup.verify;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.KumkiFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps the replay away from the live server's files. pgBackRest moves the backup's tablespaces
 * into the scratch directory. But a {@code CREATE TABLESPACE} in the WAL names the live location.
 * So {@code pg_tblspc} is made read-only, and the replay fails at that record instead of linking
 * it.
 */
final class Confinement {

    static final String NEW_TABLESPACE =
            "a tablespace was created after the backup began, and its replay would write to the live location. No verification can run until the next backup. To take it now, run kumkictl backup run";

    /** These releases empty a tablespace's location before they create the link. */
    private static final Pattern UNSAFE_RELEASE =
            Pattern.compile("\\(PostgreSQL\\) (12\\.[0-8]|13\\.[0-4])\\b");

    private Confinement() {}

    /**
     * @param version the output of {@code postgres --version}
     */
    static void requireSafeRelease(String version) throws CannotVerify {
        if (UNSAFE_RELEASE.matcher(version).find()) {
            throw new CannotVerify(
                    version.strip()
                            + " could delete a live tablespace during the replay; update to at least 12.9 or 13.5");
        }
    }

    static void impose(Scratch scratch) throws IOException {
        Path data = scratch.data();
        Files.deleteIfExists(data.resolve("tablespace_map"));
        Files.deleteIfExists(data.resolve("postgresql.auto.conf"));
        try (Stream<Path> links =
                Files.find(data, Integer.MAX_VALUE, (_, file) -> file.isSymbolicLink())) {
            for (Path link : links.toList()) {
                if (!link.toRealPath().startsWith(scratch.path().toRealPath())) {
                    throw new CannotVerify(
                            "the restored link "
                                    + link
                                    + " leads out of the scratch directory; check pgBackRest's options for links");
                }
            }
        }
        Path tablespaces = data.resolve("pg_tblspc");
        for (Path live :
                ClusterLinks.entries(scratch.postgres().files().dataDir().resolve("pg_tblspc"))) {
            if (Files.isSymbolicLink(live)
                    && Files.notExists(tablespaces.resolve(ClusterLinks.name(live)))) {
                throw new CannotVerify(NEW_TABLESPACE);
            }
        }
        Files.setPosixFilePermissions(tablespaces, PosixFilePermissions.fromString("r-x------"));
        // access(2) ignores capabilities, so only an attempt shows whether the mode holds
        if (tablespaces.resolve(KumkiFile.PROBE.text()).toFile().mkdir()) {
            throw new CannotVerify(
                    "the agent can write to the read-only directory "
                            + tablespaces
                            + ", so live tablespaces wouldn't be safe. Set backup.verify.directory to a volume that enforces permissions");
        }
    }

    /** Makes the data deletable. */
    static void lift(Path data) throws IOException {
        Path tablespaces = data.resolve("pg_tblspc");
        if (Files.isDirectory(tablespaces, LinkOption.NOFOLLOW_LINKS)) {
            Files.setPosixFilePermissions(
                    tablespaces, PosixFilePermissions.fromString("rwx------"));
        }
    }
}
