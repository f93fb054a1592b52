package io.kumki.agent.features.procedure;

import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Starts extra turns while a step waits for something that doesn't start one, such as replay. On
 * the loop's context.
 */
public final class Polling {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** For a step that takes longer, the regular turns are enough. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final LoopClock clock;
    private final Runnable wake;
    private LoopClock.@Nullable Timer timer;

    public Polling(LoopClock clock, Runnable wake) {
        this.clock = clock;
        this.wake = wake;
    }

    public void afterTurn(Situation s, ProcedureRun run, JobFacts<?> jobs) {
        if (timer != null) {
            timer.cancel();
        }
        if ((!run.reported(s.me()) || s.iHoldKey() && run.active()) && !jobs.stepTook(s, LIMIT)) {
            timer = clock.schedule(INTERVAL, wake);
        }
    }
}
