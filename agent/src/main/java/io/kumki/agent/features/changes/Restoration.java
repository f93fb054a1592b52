package io.kumki.agent.features.changes;

import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreStatus;
import io.kumki.ha.model.Situation;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** What a restore or its undo means for an operator. The leader often keeps its key meanwhile. */
record Restoration(RestoreState.Generation generation) {

    /** Present from the promotion of the restored data until the standbys may follow it. */
    static Optional<Restoration> of(Situation leading) {
        return new RestoreStatus(leading.cluster())
                .current()
                .filter(current -> current.stage() == RestoreState.Stage.SWITCHING)
                .map(Restoration::new);
    }

    LeaderChanges.Entry entry(Situation leading, Optional<MemberName> from) {
        return new LeaderChanges.Entry(
                leading.wallClock().truncatedTo(ChronoUnit.MILLIS),
                leading.timeline(),
                from,
                leading.me(),
                generation.target().map(time -> "restore to " + time).orElse("undo of the restore"),
                Optional.empty(),
                generation.undoes()
                        ? "commits since the restore were removed"
                                + (generation.origin().leader().equals(leading.me())
                                        ? ""
                                        : ", and earlier ones may be missing")
                        : "later commits were removed",
                List.of());
    }
}
