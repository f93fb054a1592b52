package io.kumki.ha.rolling;

import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.procedure.Runs;
import java.util.Map;

/**
 * A rolling restart runs in rounds. Each has a {@link #LOOK}, and then one restart or switchover.
 * The step's name includes the round, so that no report counts twice.
 */
public enum RollingStep {
    /** Each member waits until it is ready, and reports what it needs. */
    LOOK,
    RESTART,
    SWITCHOVER;

    static final String ROUND = "round";

    /** The member that restarts. */
    static final String MEMBER = "member";

    /**
     * The revision of the key {@code failover} before the request, which is therefore written only
     * once.
     */
    static final String REQUEST_REVISION = "request_revision";

    public boolean isStepOf(ProcedureRun run) {
        return run.step().startsWith(name());
    }

    ProcedureRun begin(ProcedureRun run, String activity) {
        long round = Runs.number(run, ROUND) + (this == LOOK ? 1 : 0);
        return run.with(Map.of(ROUND, Long.toString(round))).at(name() + " " + round, activity);
    }
}
