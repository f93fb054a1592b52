package io.kumki.health;

import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import io.kumki.health.Finding.Check;
import java.util.Optional;

/**
 * Names a program whose version may not work. That is only a note, because other checks show
 * whether it does, and scripts rely on the exit code of {@code doctor}.
 */
public final class VersionCheck {

    private VersionCheck() {}

    public static Optional<Finding> ofPgBackRest(Version installed, int major) {
        return KnownVersions.pgBackRestTooOld(installed, major)
                .map(problem ->
                        Check.versions
                                .note(problem, "Install such a release on all members.")
                                .openly("pgBackRest is too old for this PostgreSQL"))
                .or(() -> of(KnownVersions.PGBACKREST, installed));
    }

    public static Optional<Finding> of(KnownVersions program, Version version) {
        return program.untested(version)
                .map(problem ->
                        Check.versions
                                .note(problem, KnownVersions.REMEDY)
                                .openly(program.label() + " is newer than the tested versions"));
    }
}
