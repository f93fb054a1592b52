package io.kumki.agent.features.upgrade;

import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import io.kumki.dcs.cluster.ControlledParameters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The warnings about an upgrade that follow from its two versions and the configuration. */
final class VersionNotes {

    private VersionNotes() {}

    static List<String> of(Map<String, String> parameters, int from, int to) {
        List<String> notes = new ArrayList<>();
        KnownVersions.POSTGRESQL
                .untested(Version.of(to))
                .ifPresent(
                        text -> notes.add("warning: " + text + ". Upgrade a test cluster first"));
        String locks = parameters.get(ControlledParameters.LOCKS);
        int since = ControlledParameters.LOCKS_DOUBLED_SINCE;
        if (locks != null && from < since && to >= since) {
            notes.add(
                    "warning: %s is set to %s, but PostgreSQL %d needs %d for the same number of locks. Raise it with kumkictl edit-config, unless you have doubled it already"
                            .formatted(
                                    ControlledParameters.LOCKS,
                                    locks,
                                    to,
                                    2 * Long.parseLong(locks)));
        }
        return notes;
    }
}
