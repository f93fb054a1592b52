package io.kumki.ctl.install;

import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Syntax;
import java.util.Optional;

/**
 * The operator's choices for a machine's first installation.
 *
 * @param pooler empty to decide by PgBouncer's version
 * @param recover whether the cluster is created from its backups
 * @param time up to which it is recovered; empty for the end of the archive
 */
public record InstallRequest(
        Optional<String> binDir,
        Optional<String> dataDir,
        Optional<Boolean> pooler,
        boolean recover,
        Optional<String> time) {

    public InstallRequest {
        binDir.ifPresent(path -> Syntax.PATH.check("--bin-dir", path));
        dataDir.ifPresent(path -> Syntax.PATH.check("--data-dir", path));
        time.ifPresent(text -> Syntax.TIME.check("--time", text));
    }

    /** In a recovery all machines begin together, also those that were added later. */
    boolean mayCreateCluster(Machine machine) {
        return recover || !machine.added();
    }
}
