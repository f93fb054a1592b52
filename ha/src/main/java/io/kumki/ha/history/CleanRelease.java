package io.kumki.ha.history;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterStatus.Writer;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/**
 * A leader whose agent ends cleanly leaves its shutdown checkpoint in the key {@code status}. The
 * next leader removes it before its server takes writes. So while it is there, data that ends with
 * it has every commit.
 */
public final class CleanRelease {

    private CleanRelease() {}

    /** The status that this leader leaves behind. */
    public static ClusterStatus lastStatus(Situation s, Lsn lastLsn) {
        ClusterStatus status = s.cluster().status().withLeaderLsn(s.me(), lastLsn);
        Optional<Writer> stopped =
                s.server()
                        .control()
                        .filter(control ->
                                (s.endingAsked()
                                                || s.cluster().restore().started().isPresent()
                                                || s.cluster()
                                                        .procedures()
                                                        .of(ProcedureKind.UPGRADE_UNDO)
                                                        .filter(ProcedureRun::active)
                                                        .isPresent())
                                        && control.isShutDownPrimary())
                        .map(control ->
                                new Writer(
                                        s.me(),
                                        control.systemIdentifier(),
                                        control.timeline(),
                                        Optional.of(control.checkpointLsn())));
        return status.withWriter(stopped.or(status::writer));
    }

    /** The last leader, if it ended cleanly and no member has led since. */
    public static Optional<Writer> leader(Situation s) {
        return s.cluster().status().writer().filter(writer -> writer.shutdownLsn().isPresent());
    }

    /** The write that must succeed before the local server becomes a primary. */
    public static Optional<Action> removal(Situation s) {
        return leader(s)
                .map(last ->
                        new Action.PublishStatus(
                                s.cluster()
                                        .status()
                                        .withWriter(Optional.of(last.withoutShutdown()))));
    }
}
