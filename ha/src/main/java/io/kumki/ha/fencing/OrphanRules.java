package io.kumki.ha.fencing;

import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/**
 * The postmaster is gone, but its sessions can still commit. They are ended before a server starts
 * or the leader key is released.
 */
public final class OrphanRules {

    private OrphanRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (s.server().postmaster() != LocalServer.Postmaster.ORPHANED) {
            return Optional.empty();
        }
        return Optional.of(
                s.paused()
                        ? Decision.of(
                                "pause.leaves-orphans",
                                "maintenance mode: the postmaster is gone, and processes that it left are still running",
                                s.memory())
                        : Decision.of(
                                        "server.ends-orphans",
                                        "the postmaster is gone, and processes that it left are still running: a session may still commit",
                                        s.memory(),
                                        new Action.Fence())
                                .atOnce());
    }
}
