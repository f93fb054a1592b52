package io.kumki.ctl.install;

import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Syntax;
import java.util.Optional;

/**
 * The operator's choices for a machine's first installation.
 *
 * @param pooler empty to decide by PgBouncer's version
 * @param time up to which the cluster is recovered; empty for the end of the archive
 */
public record InstallRequest(
        Optional<String> binDir,
        Optional<String> dataDir,
        Optional<Boolean> pooler,
        Occasion occasion,
        Optional<String> time) {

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

    public InstallRequest {
        binDir.ifPresent(path -> Syntax.PATH.check("--bin-dir", path));
        dataDir.ifPresent(path -> Syntax.PATH.check("--data-dir", path));
        time.ifPresent(text -> Syntax.TIME.check("--time", text));
    }

    /** In a recovery all machines begin together, also those that were added later. */
    boolean mayCreateCluster(Machine machine) {
        return recover() || (occasion == Occasion.USUAL && !machine.added());
    }

    boolean needsRunningCluster(Machine machine) {
        return occasion == Occasion.USUAL && machine.added();
    }

    /** The server that the cluster begins with, unless it has been created already. */
    Optional<Adoption> adoption(Description cluster) {
        return cluster.options().adoption().filter(_ -> occasion == Occasion.USUAL);
    }

    boolean recover() {
        return occasion == Occasion.RECOVERY;
    }

    boolean newEtcd() {
        return occasion == Occasion.NEW_ETCD;
    }
}
