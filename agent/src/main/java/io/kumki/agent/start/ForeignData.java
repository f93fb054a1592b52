package io.kumki.agent.start;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LenientValues;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Data that last ran under another scope or namespace. It may start only where it becomes no second
 * primary of its cluster, and writes nothing to that cluster's archive.
 *
 * @param recorded the parameters with which it last ran
 * @param file the {@code postgresql.conf} that has them
 */
public record ForeignData(Difference difference, Map<String, String> recorded, Path file) {

    /** The setting {@code key}, with its value now and its value in the data. */
    record Difference(String key, String variable, String configured, String recorded) {}

    private static final String MODE = "archive_mode";
    private static final String COMMAND = "archive_command";

    /**
     * Why this data must not start in the cluster that etcd shows.
     *
     * @param settings those that apply to a cluster without a configuration in etcd
     * @param identifier the data's system identifier
     */
    Optional<String> refusal(
            ClusterView cluster,
            ClusterSettings settings,
            PostgresConfig postgres,
            Optional<String> identifier) {
        boolean joinsRunningCluster =
                identifier.isPresent()
                        && identifier.equals(cluster.systemIdentifier())
                        && cluster.leader()
                                .filter(leader -> !leader.value().equals(postgres.memberName()))
                                .isPresent();
        if (joinsRunningCluster) {
            return Optional.empty();
        }
        ClusterSettings inForce = cluster.config().isPresent() ? cluster.settings() : settings;
        if (inForce.standbyCluster().isEmpty()) {
            return Optional.of(secondPrimary());
        }
        // only in this mode does a standby archive
        return sharedArchive(postgres)
                .filter(_ -> "always".equalsIgnoreCase(postgres.parameters().get(MODE)));
    }

    /** Present if the server would archive with the other cluster's command. */
    Optional<String> sharedArchive(PostgresConfig postgres) {
        String command = postgres.parameters().getOrDefault(COMMAND, "");
        boolean archives =
                LenientValues.bool(postgres.parameters().getOrDefault(MODE, "off")).orElse(true)
                        && command.contains("%p");
        return archives && command.equals(recorded.get(COMMAND))
                ? Optional.of(
                        "this data comes from the cluster %s, and has the same archive_command, so it could damage that cluster's backups. Give backup.stanza or archive_command another value, or set archive_mode to off"
                                .formatted(scope()))
                : Optional.empty();
    }

    private String scope() {
        return recorded.getOrDefault(ClusterClaim.SCOPE, "");
    }

    private String secondPrimary() {
        return ("%1$s = %3$s, but this data belongs to a cluster with the %1$s %4$s, so it could become a second primary."
                        + " If it is a copy, such as a disk snapshot, set copy_of or KUMKI_COPY_OF to %5$s. A copy needs its own %1$s and its own backup.stanza."
                        + " Set %1$s or %2$s back to %4$s only if this is a member of that cluster."
                        + " To rename the whole cluster, see \"Rename a cluster\" in docs/reference/configuration.md, and delete the line %6$s from %7$s")
                .formatted(
                        difference.key(),
                        difference.variable(),
                        difference.configured(),
                        difference.recorded(),
                        scope(),
                        ClusterClaim.SCOPE,
                        file);
    }
}
