package io.kumki.health;

import io.kumki.common.versions.Version;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.Finding.Check;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the servers whose sessions refuse a missing slot in {@code synchronized_standby_slots}. The
 * leader names such a slot while consumers must wait for its choice of a synchronous standby.
 */
final class StandbySlotsCheck {

    /** For each major version with that fault, the first release without it. */
    private static final Map<Integer, Version> FIXED =
            Map.of(17, Version.of(17, 7), 18, Version.of(18, 1));

    private StandbySlotsCheck() {}

    static List<Finding> of(ClusterSettings settings, Map<Member, ServerFacts> servers) {
        if (settings.synchronousMode() == SynchronousMode.OFF
                || !settings.manageSynchronizedStandbySlots().orElse(true)) {
            return List.of();
        }
        return servers.entrySet().stream()
                .flatMap(server ->
                        Optional.ofNullable(server.getValue().parameters().get("server_version"))
                                .flatMap(Version::in)
                                .flatMap(version -> of(server.getKey(), version))
                                .stream())
                .toList();
    }

    private static Optional<Finding> of(Member member, Version version) {
        return Optional.ofNullable(FIXED.get(version.numbers().getFirst()))
                .filter(fixed -> fixed.isNewerThan(version))
                .map(fixed ->
                        Check.versions
                                .warning(
                                        "%s runs PostgreSQL %s. While it leads without a synchronous standby, parallel queries can fail, and a logical consumer may not wait"
                                                .formatted(member.name(), version),
                                        "Update PostgreSQL to " + fixed + " or later.")
                                .openly("PostgreSQL on " + member.name() + " needs an update"));
    }
}
