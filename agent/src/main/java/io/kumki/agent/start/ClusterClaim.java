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
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the cluster to which the data belongs. Under another scope or namespace it could find no
 * leader, and become a second primary. Calls block.
 *
 * <p>The generated {@code postgresql.conf} names the cluster. Files from Patroni, or from before
 * 0.6.0, lack the namespace, so only their scope is compared.
 *
 * @param copyOf the scope of which the operator calls the data a copy
 */
public record ClusterClaim(PostgresConfig postgres, Optional<String> copyOf) {

    static final String SCOPE = "cluster_name";

    /** Whose data it is. */
    public sealed interface Owner {
        /** Also if there is no data, or only a base backup that has never run. */
        record ThisCluster() implements Owner {}

        /** As in an adoption or a rename, and for a copy that begins its own cluster. */
        record NoCluster() implements Owner {}

        /** {@link JoinCheck} decides whether it may start. */
        record OtherCluster(ForeignData data) implements Owner {}
    }

    /**
     * Call it before anything writes to the data directory.
     *
     * @throws RefusedConfigException if a copy would archive where its source does
     */
    public Owner check() throws RefusedConfigException {
        try {
            if (Files.notExists(inData("PG_VERSION"))) {
                return new Owner.ThisCluster();
            }
            if (!Files.isRegularFile(file()) || !GeneratedConf.isGenerated(file())) {
                return Files.notExists(inData(DynamicConfigCache.FILE))
                        ? new Owner.NoCluster()
                        : new Owner.ThisCluster();
            }
            if (Files.exists(inData(KumkiFile.SINGLE.text()))) {
                release();
                return new Owner.NoCluster();
            }
            return isUnusedCopy() ? new Owner.ThisCluster() : owner(GeneratedConf.read(file()));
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

    private Owner owner(Map<String, String> recorded) throws RefusedConfigException {
        String scope = recorded.get(SCOPE);
        if (scope == null) {
            return new Owner.NoCluster();
        }
        Optional<ForeignData.Difference> difference = difference(scope, recorded);
        if (difference.isEmpty()) {
            return new Owner.ThisCluster();
        }
        ForeignData data = new ForeignData(difference.get(), recorded, file());
        if (!copyOf.equals(Optional.of(scope))) {
            return new Owner.OtherCluster(data);
        }
        Optional<String> refusal = data.sharedArchive(postgres);
        if (refusal.isPresent()) {
            throw new RefusedConfigException(refusal.get());
        }
        return new Owner.NoCluster();
    }

    private Optional<ForeignData.Difference> difference(
            String scope, Map<String, String> recorded) {
        String wanted = postgres.parameters().getOrDefault(PostgresConfig.NAMESPACE, "");
        String namespace = recorded.getOrDefault(PostgresConfig.NAMESPACE, wanted);
        return Stream.of(
                        new ForeignData.Difference(
                                "scope", "KUMKI_SCOPE", postgres.clusterName(), scope),
                        new ForeignData.Difference(
                                "namespace", "KUMKI_NAMESPACE", wanted, namespace))
                .filter(one -> !one.configured().equals(one.recorded()))
                .findFirst();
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
