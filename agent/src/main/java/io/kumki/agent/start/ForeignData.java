package io.kumki.agent.start;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LenientValues;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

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

    /**
     * What applies while etcd has no configuration.
     *
     * @param initial from the copy in the data directory, or else from {@code bootstrap.dcs}
     */
    record Settings(ClusterSettings initial, ClusterSettings ofBootstrap) {}

    private static final String MODE = "archive_mode";
    private static final String COMMAND = "archive_command";
    private static final Pattern STANZA = Pattern.compile("--stanza[= ][^\\s']+");

    /**
     * Why this data must not start in the cluster that etcd shows.
     *
     * @param ofStandby the system identifier of a standby's data. It is empty for a primary's,
     *     because a rewind in the other cluster could remove commits that only this data has
     */
    Optional<String> refusal(
            ClusterView cluster,
            Settings settings,
            PostgresConfig postgres,
            Optional<String> ofStandby) {
        boolean configured = cluster.config().isPresent();
        if ((configured ? cluster.settings() : settings.initial()).standbyCluster().isPresent()) {
            // only in this mode does a standby archive
            return sharedArchive(postgres)
                    .filter(_ -> "always".equalsIgnoreCase(postgres.parameters().get(MODE)));
        }
        if (!configured && settings.ofBootstrap().standbyCluster().isPresent()) {
            return Optional.of(
                    "this data has the dynamic configuration of the cluster %s, which overrides standby_cluster in bootstrap.dcs, so it could become a second primary. To begin a standby cluster, delete %s"
                            .formatted(
                                    scope(),
                                    postgres.files().dataDir().resolve(DynamicConfigCache.FILE)));
        }
        boolean joinsRunningCluster =
                ofStandby.isPresent()
                        && ofStandby.equals(cluster.systemIdentifier())
                        && cluster.leader()
                                .filter(leader -> !leader.value().equals(postgres.memberName()))
                                .isPresent();
        return joinsRunningCluster ? sharedArchive(postgres) : Optional.of(secondPrimary());
    }

    /** Present if the server would archive where the other cluster does. */
    Optional<String> sharedArchive(PostgresConfig postgres) {
        String command = postgres.parameters().getOrDefault(COMMAND, "");
        boolean archives =
                LenientValues.bool(postgres.parameters().getOrDefault(MODE, "off")).orElse(true)
                        && command.contains("%p");
        return archives && archive(command).equals(archive(recorded.getOrDefault(COMMAND, "")))
                ? Optional.of(
                        "this data comes from the cluster %s, and has the same stanza or archive_command, so it could damage that cluster's backups. Give backup.stanza or archive_command another value, or set archive_mode to off"
                                .formatted(scope()))
                : Optional.empty();
    }

    /** pgBackRest's command also has local paths, so only its stanza counts. */
    private static String archive(String command) {
        return STANZA.matcher(command)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElse(command);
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
