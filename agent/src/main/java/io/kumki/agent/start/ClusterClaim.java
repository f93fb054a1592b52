package io.kumki.agent.start;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Keeps data from starting under another scope or namespace. It would find no leader there, and
 * become a second primary. Calls block.
 *
 * <p>The generated {@code postgresql.conf} names the cluster, also if Patroni or an earlier release
 * wrote it. Only they don't record the namespace.
 */
public record ClusterClaim(PostgresConfig postgres) {

    private static final String SCOPE = "cluster_name";

    /**
     * Call it before anything writes to the data directory.
     *
     * @return whether the data belongs to no cluster yet, as in an adoption or a rename
     * @throws RefusedConfigException if it belongs to another one
     */
    public boolean check() throws RefusedConfigException {
        try {
            if (Files.notExists(inData("PG_VERSION"))) {
                return false;
            }
            if (!Files.isRegularFile(file()) || !GeneratedConf.isGenerated(file())) {
                return Files.notExists(inData(DynamicConfigCache.FILE));
            }
            if (Files.exists(inData(KumkiFile.SINGLE.text()))) {
                release();
                return true;
            }
            if (!isUnusedCopy()) {
                Map<String, String> recorded = GeneratedConf.read(file());
                String scope = recorded.get(SCOPE);
                if (scope == null) {
                    return true;
                }
                compare(scope, recorded);
            }
            return false;
        } catch (IOException e) {
            throw new RefusedConfigException(
                    "can't check which cluster this data belongs to: " + e);
        }
    }

    /**
     * A copy that has never run has the file of its source, as the base backup of a standby cluster
     * does.
     */
    private boolean isUnusedCopy() throws IOException {
        Path dataDir = postgres.files().dataDir();
        return DataDirectories.backupLabel(dataDir)
                || DataDirectories.restoredByHand(dataDir)
                || UnfinishedMarker.read(dataDir).isPresent();
    }

    private void compare(String scope, Map<String, String> recorded) throws RefusedConfigException {
        String wanted = postgres.parameters().getOrDefault(PostgresConfig.NAMESPACE, "");
        String namespace = recorded.getOrDefault(PostgresConfig.NAMESPACE, wanted);
        if (!scope.equals(postgres.clusterName())) {
            throw refusal("scope", "KUMKI_SCOPE", postgres.clusterName(), scope);
        }
        if (!namespace.equals(wanted)) {
            throw refusal("namespace", "KUMKI_NAMESPACE", wanted, namespace);
        }
    }

    private RefusedConfigException refusal(
            String key, String variable, String configured, String recorded) {
        return new RefusedConfigException(
                "%1$s = %3$s, but this data belongs to a cluster with the %1$s %4$s, so it could become a second primary. Set %1$s or %2$s back to %4$s. To rename the cluster: stop all its members, the leader last. Delete the line %5$s from %6$s on each. With backups, set backup.stanza to the old scope, unless it is set. Then start the former leader first"
                        .formatted(key, variable, configured, recorded, SCOPE, file()));
    }

    /** A single server may join any cluster, even if its first start as a member is interrupted. */
    private void release() throws IOException {
        AtomicFiles.replace(
                file(),
                ForeignText.read(file()).replaceAll("(?m)^" + SCOPE + " = .*\n", ""),
                AtomicFiles.Access.in(postgres.files().dataDir()));
    }

    private Path file() {
        return postgres.files().configDir().resolve(postgres.files().configBaseName() + ".conf");
    }

    private Path inData(String name) {
        return postgres.files().dataDir().resolve(name);
    }
}
