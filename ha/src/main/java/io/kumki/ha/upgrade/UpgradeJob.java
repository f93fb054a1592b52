package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.ProcedureRun;

/**
 * Work beside the loop. The jobs up to {@link #FINISH} are also the steps of an upgrade, in their
 * order.
 */
public enum UpgradeJob {
    /** Finds obstacles while the server runs. */
    CHECK(""),
    /** The leader creates the new cluster, and each standby a key pair. */
    PREPARE("Preparing the new version beside the running servers"),
    HOLD("Holding the clients of the poolers"),
    /** The leader waits for the consumers of logical slots. The rules then stop its server. */
    STOP("Stopping the primary"),
    /** The leader runs pg_upgrade and packs the catalogs. Meanwhile the rules stop the standbys. */
    CONVERT("Running pg_upgrade"),
    /** Each member completes its new directory. */
    LINK("The standbys link their files"),
    /** After the point of no return: makes the new directory the data directory. */
    INSTALL("Starting the new version"),
    /** The leader updates extensions and statistics. */
    FINISH("Clients are served again. Updating extensions and statistics"),
    /** The reserve records that the cluster has left its data behind. */
    KEEP(""),
    /** Removes what an upgrade has left, and makes data that wasn't replaced startable again. */
    DISCARD(""),
    /** Empties the data directory for a base backup. */
    ERASE("");

    private final String activity;

    UpgradeJob(String activity) {
        this.activity = activity;
    }

    boolean isStepOf(ProcedureRun run) {
        return run.step().equals(name());
    }

    ProcedureRun begin(ProcedureRun run) {
        return run.at(name(), activity);
    }
}
