package io.kumki.health;

import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import io.kumki.health.Finding.Check;
import java.util.Optional;

/**
 * Names a program that is newer than the tested ones. That is only a note, because the cluster may
 * be healthy, and scripts rely on the exit code of {@code doctor}.
 */
public final class VersionCheck {

    private VersionCheck() {}

    public static Optional<Finding> of(KnownVersions program, Version version) {
        return program.untested(version)
                .map(problem ->
                        Check.versions
                                .note(problem, KnownVersions.REMEDY)
                                .openly(program.label() + " is newer than the tested versions"));
    }
}
