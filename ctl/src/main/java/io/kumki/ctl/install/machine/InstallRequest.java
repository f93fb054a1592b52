package io.kumki.ctl.install.machine;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.DataPlaces;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Syntax;
import java.util.Optional;

/**
 * The operator's choices for a machine's first installation.
 *
 * @param pooler empty to follow the cluster's description
 * @param time up to which the cluster is recovered; empty for the end of the archive
 * @param restorePoint to which all Citus groups are recovered
 * @param timeline that the recovery follows; empty for the cluster's own
 */
public record InstallRequest(
        Optional<String> binDir,
        Optional<String> dataDir,
        Optional<Boolean> pooler,
        Occasion occasion,
        Optional<String> time,
        Optional<String> restorePoint,
        Optional<Integer> timeline) {

    /** What the cluster has lost. */
    public enum Occasion {
        /** Nothing, or one machine. */
        USUAL,
        /**
         * etcd's quorum. The machines found a new etcd, and copy the data of a surviving member.
         */
        NEW_ETCD,
        /** All machines. The cluster is created from its backups. */
        RECOVERY
    }

    /** Without any option. */
    public static final InstallRequest PLAIN =
            new InstallRequest(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Occasion.USUAL,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    public InstallRequest {
        binDir.ifPresent(path -> Syntax.PATH.check("--bin-dir", path));
        dataDir.ifPresent(path -> Syntax.PATH.check("--data-dir", path));
        time.ifPresent(text -> Syntax.TIME.check("--time", text));
        restorePoint.ifPresent(text -> Syntax.TIME.check("--restore-point", text));
    }

    /** Refuses the options that have no meaning for this machine. */
    public void requireSuits(Machine machine) {
        if (restorePoint.isPresent() && machine.group().isEmpty()) {
            throw new CtlException("--restore-point is only for Citus. Use --time");
        }
        if (time.isPresent() && machine.group().isPresent()) {
            throw new CtlException(
                    "Citus groups are consistent only at a restore point. Use --restore-point instead of --time, as in docs/tasks/citus-backup.md");
        }
        if (pooler.orElse(false) && machine.isWorker()) {
            throw new CtlException(
                    "%s is a Citus worker, and only the coordinator's machines run a pooler. Leave out --pooler"
                            .formatted(machine.name()));
        }
    }

    /** Whether the operator has asked for a pooler on this machine, here or with {@code init}. */
    boolean demandsPooler(Bundle bundle) {
        return pooler.orElse(
                bundle.cluster().options().pooling().mode().isPresent()
                        && !bundle.machine().isWorker());
    }

    public InstallRequest withDataDir(Optional<String> directory) {
        return new InstallRequest(
                binDir, directory, pooler, occasion, time, restorePoint, timeline);
    }

    /** Without {@code --data-dir}, a new machine takes the place that the description records. */
    public InstallRequest placed(Description cluster) {
        DataPlaces recorded = cluster.options().volumes();
        return withDataDir(new DataPlaces(dataDir.or(recorded::data), recorded.wal()).data());
    }

    /** In a recovery all machines begin together, also those that were added later. */
    boolean mayCreateCluster(Machine machine) {
        return recover() || (occasion == Occasion.USUAL && !machine.added());
    }

    public boolean needsRunningCluster(Machine machine) {
        return occasion == Occasion.USUAL && machine.added();
    }

    /** The server that the cluster begins with, unless it has been created already. */
    public Optional<Adoption> adoption(Description cluster) {
        return cluster.options().adoption().filter(_ -> occasion == Occasion.USUAL);
    }

    public boolean recover() {
        return occasion == Occasion.RECOVERY;
    }

    public boolean newEtcd() {
        return occasion == Occasion.NEW_ETCD;
    }
}
