package io.kumki.common.versions;

import java.util.Map;
import java.util.Optional;

/**
 * The one table of the versions that this release knows. A newer version is never taken for the
 * newest known one: it runs with a warning, and a dangerous step tries it first or refuses it.
 */
public enum KnownVersions {
    POSTGRESQL("PostgreSQL", Version.of(12), Version.of(19)),
    PGBOUNCER("PgBouncer", Version.of(1, 18), Version.of(1, 26)),
    PGBACKREST("pgBackRest", Version.of(2, 45), Version.of(2, 60)),
    ETCD("etcd", Version.of(3, 4), Version.of(3, 5)),
    CITUS("Citus", Version.of(11, 2), Version.of(14, 0));

    /** What the operator can do about a version that {@link #untested} describes. */
    public static final String REMEDY =
            "Try a failover and a restore with it on a test cluster, and update Kumki when you can.";

    /** By PostgreSQL's major version, for each that a known pgBackRest may lack. */
    private static final Map<Integer, Version> FIRST_PGBACKREST =
            Map.of(
                    15, Version.of(2, 41),
                    16, Version.of(2, 46),
                    17, Version.of(2, 53),
                    18, Version.of(2, 55),
                    19, Version.of(2, 60));

    private final String label;

    // a version can't be changed, because it copies its list
    @SuppressWarnings("ImmutableEnumChecker")
    private final Version oldest;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Version newest;

    KnownVersions(String label, Version oldest, Version newest) {
        this.label = label;
        this.oldest = oldest;
        this.newest = newest;
    }

    /** The program's name, as its makers write it. */
    public String label() {
        return label;
    }

    public Version oldest() {
        return oldest;
    }

    public Version newest() {
        return newest;
    }

    /** Such as "12 to 19". */
    public String range() {
        return oldest + " to " + newest;
    }

    /** A sentence if that version is newer than the known ones. */
    public Optional<String> untested(Version version) {
        return version.isNewerThan(newest)
                ? Optional.of(
                        "%s %s is newer than the versions that Kumki was tested with (%s)"
                                .formatted(label, version, range()))
                : Optional.empty();
    }

    /** The first pgBackRest that works with that PostgreSQL; empty if the table doesn't say. */
    public static Optional<Version> firstPgBackRestFor(int major) {
        return Optional.ofNullable(FIRST_PGBACKREST.get(major));
    }

    /** A sentence if the table says that this pgBackRest is too old for that PostgreSQL. */
    public static Optional<String> pgBackRestTooOld(Version installed, int major) {
        return firstPgBackRestFor(major)
                .filter(needed -> needed.isNewerThan(installed))
                .map(needed ->
                        "pgBackRest %s doesn't work with PostgreSQL %d, which needs %s or later"
                                .formatted(installed, major, needed));
    }
}
