package io.kumki.agent.node;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.TargetCheck;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** A member that remembers nothing, holds no lease and does nothing. */
public final class PlainSituation {

    /** Nothing was created yet. */
    public static final LocalServer NO_SERVER =
            new LocalServer(
                    new LocalServer.DataDirectory.Empty(),
                    LocalServer.Postmaster.STOPPED,
                    Optional.empty(),
                    new TreeMap<>());

    private PlainSituation() {}

    public static Situation of(
            Self self,
            ClusterView view,
            ClusterSettings settings,
            LocalServer server,
            long nowNanos,
            Instant wall) {
        return new Situation(
                self,
                view,
                settings,
                server,
                TargetCheck.FOLLOWS,
                Situation.Lease.NONE,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Memory.FRESH,
                nowNanos,
                wall,
                Machines.ANSWERING);
    }
}
