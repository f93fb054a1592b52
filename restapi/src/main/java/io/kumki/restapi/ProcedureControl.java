package io.kumki.restapi;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ProcedureState;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;

/** What the API needs for procedures. Calls and completions may happen on any thread. */
public interface ProcedureControl {
    /** Writes the key {@code procedure} by compare-and-set. */
    Future<WriteOutcome> write(ProcedureState state);

    /**
     * The next part of the encrypted catalogs of a running upgrade. It is empty after the end, and
     * without an upgrade.
     */
    Future<Buffer> upgradeFiles(long offset);

    RestoreControl restores();
}
