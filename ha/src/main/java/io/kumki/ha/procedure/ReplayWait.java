package io.kumki.ha.procedure;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Limits the time for which a reader may keep a standby behind, and so delay a rolling restart or
 * an upgrade.
 */
public final class ReplayWait {
    /** In an upgrade, clients would wait while a standby replays more than this. */
    public static final long LAG_BYTES = 64L << 20;

    /** A standby may be behind for this long without any reader in its way. */
    private static final Duration SHORTEST = Duration.ofSeconds(5);

    private ReplayWait() {}

    /** Since when a procedure has been waiting for this standby's replay. */
    public static OptionalLong observe(Situation s) {
        return waiting(s).isPresent() ? OptionalLong.of(sinceNanos(s)) : OptionalLong.empty();
    }

    /** Whether the sessions that block replay must end now. */
    public static boolean endsReaders(Situation s) {
        return overdue(s).filter(run -> !run.waitLimit().givesUp()).isPresent();
    }

    /** Why the run ends instead, if the operator chose that. */
    static Optional<String> givesUp(Situation s) {
        return overdue(s)
                .filter(run -> run.waitLimit().givesUp())
                .map(_ ->
                        s.me()
                                + " hasn't caught up, and a long transaction there may block its replay");
    }

    private static Optional<ProcedureRun> overdue(Situation s) {
        Duration waited = s.since(sinceNanos(s));
        return waiting(s)
                .filter(run ->
                        waited.compareTo(SHORTEST) >= 0
                                && waited.compareTo(run.waitLimit().time()) >= 0
                                && Moment.longTransaction(s, run.waitLimit(), waited).isPresent());
    }

    private static long sinceNanos(Situation s) {
        return s.memory().standby().awaitedSinceNanos().orElse(s.nowNanos());
    }

    private static Optional<ProcedureRun> waiting(Situation s) {
        if (!s.server().standby() || s.paused()) {
            return Optional.empty();
        }
        long lag =
                s.cluster().status().leaderLsn().orElse(Lsn.ZERO).bytesBeyond(Runs.visibleLsn(s));
        return Runs.open(s, ProcedureKind.ROLLING_RESTART)
                .filter(run ->
                        !Runs.replaysLate(s)
                                && Runs.hasSameLeader(s, run)
                                && !Runs.hasCaughtUp(s, run))
                .or(() -> Runs.open(s, ProcedureKind.UPGRADE).filter(_ -> lag >= LAG_BYTES))
                .filter(run -> run.phase() == ProcedureRun.Phase.RUNNING && !run.reported(s.me()));
    }
}
