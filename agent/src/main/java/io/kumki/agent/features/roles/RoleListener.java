package io.kumki.agent.features.roles;

import io.kumki.dcs.cluster.MemberName;
import io.vertx.core.Future;
import java.time.Duration;

/**
 * A feature that follows the primary. It has no veto, and fencing never waits for it. Calls come on
 * the loop's context, and must not block.
 */
public interface RoleListener {

    /**
     * The local primary has run its checkpoint, and is about to stop or restart. The stop continues
     * when the future completes, or after {@code limit}.
     */
    Future<Void> beforePlannedStop(Duration limit);

    /** Replaces {@link #beforePlannedStop} on the leader of a standby cluster. */
    default Future<Void> beforeStandbyLeaderStop(Duration limit) {
        return Future.succeededFuture();
    }

    /** The local standby is about to restart. It stops when the future completes. */
    default Future<Void> beforeStandbyRestart() {
        return Future.succeededFuture();
    }

    /**
     * The server of {@code primary} is the primary now. The call is repeated until it succeeds. It
     * also follows a planned stop after which the same server continues.
     */
    Future<Void> primaryChanged(MemberName primary);
}
