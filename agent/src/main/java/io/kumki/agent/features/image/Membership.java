package io.kumki.agent.features.image;

import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.postgres.bootstrap.Bootstrapper;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps a cluster member's volume from starting as a single writable server.
 *
 * <p>Data that an agent has managed starts without etcd only if it has the file {@link #SINGLE}.
 * The absence counts, so Patroni's volumes and those of earlier versions are protected too.
 *
 * @param state the agent's directory in the volume
 */
record Membership(Path dataDir, Path state) {

    static final String SINGLE = KumkiFile.SINGLE.text();

    private static final List<String> TRACES =
            List.of(DynamicConfigCache.FILE, "postgresql.base.conf", "standby.signal");

    /** Must precede the first contact with etcd. */
    void startAsMember(String scope) throws IOException, RefusedConfigException {
        refuseInterruptedFirstStart();
        // if there is data, ClusterClaim and JoinCheck check it
        String before =
                Files.exists(memberNote()) && !Identity.holdsCluster(dataDir)
                        ? Files.readString(memberNote())
                        : scope;
        if (scope.equals(Modes.DEFAULT_SCOPE) && !before.equals(scope)) {
            throw new RefusedConfigException(
                    "This volume belongs to the cluster %1$s, and under the default scope it would become a second primary. Set KUMKI_SCOPE=%1$s. To rename the cluster, delete the file %2$s"
                            .formatted(before, memberNote()));
        }
        AtomicFiles.replace(memberNote(), scope, AtomicFiles.Access.OWNER);
        unmark();
    }

    void startAsSingle() throws IOException, RefusedConfigException {
        refuseInterruptedFirstStart();
        boolean hasData = Identity.holdsCluster(dataDir);
        boolean wasMember =
                Files.exists(memberNote())
                        || (!halfCreated()
                                && TRACES.stream().map(dataDir::resolve).anyMatch(Files::exists));
        if (wasMember && !Files.exists(dataDir.resolve(SINGLE))) {
            throw new RefusedConfigException(
                    "This volume belongs to a member of a cluster, but no etcd is configured. As a single server it could become a second primary. Set KUMKI_ETCD3_HOSTS and KUMKI_SCOPE. If it has left its cluster for good, "
                            + (hasData
                                    ? "create the file " + dataDir.resolve(SINGLE)
                                    : "delete the file " + memberNote()));
        }
        if (hasData) {
            mark();
        }
        Files.deleteIfExists(memberNote());
    }

    /** The agent sets such a cluster aside and never starts it. */
    private boolean halfCreated() throws IOException {
        return UnfinishedMarker.read(dataDir)
                .filter(LocalServer.UnfinishedWork.BOOTSTRAP::equals)
                .isPresent();
    }

    /** The marker beside the data directory is lost with a container that mounts only the data. */
    private void refuseInterruptedFirstStart() throws IOException, RefusedConfigException {
        Path file = dataDir.resolve(Bootstrapper.INCOMPLETE);
        if (Files.exists(file) && !halfCreated() && !DataDirectories.standbySignal(dataDir)) {
            throw new RefusedConfigException(
                    "The first start was interrupted, so the init scripts may not have finished. To begin again, empty the directory %s. To use the data as it is, delete the file %s"
                            .formatted(dataDir, file));
        }
    }

    /**
     * Removes the marker of an incomplete first start from a running server. A backup from an init
     * script brings that marker into complete clusters.
     */
    void forgetFirstStart() throws IOException {
        if (!halfCreated()) {
            Files.deleteIfExists(dataDir.resolve(Bootstrapper.INCOMPLETE));
        }
    }

    void mark() throws IOException {
        AtomicFiles.replace(
                dataDir.resolve(SINGLE),
                "This server may run without etcd.\n",
                AtomicFiles.Access.in(dataDir));
    }

    void unmark() throws IOException {
        if (Files.deleteIfExists(dataDir.resolve(SINGLE))) {
            AtomicFiles.flush(dataDir);
        }
    }

    /** Holds the scope. It also protects a member whose data directory is still empty. */
    private Path memberNote() {
        return state.resolve("member");
    }
}
