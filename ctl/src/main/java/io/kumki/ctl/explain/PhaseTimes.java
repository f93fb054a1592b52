package io.kumki.ctl.explain;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How long each phase of a switchover took, as the former and the new leader recorded it. */
public final class PhaseTimes {

    private static final Logger LOG = LoggerFactory.getLogger(PhaseTimes.class);

    /** The new leader writes its entry in the background. */
    private static final Duration ENTRY_DELAY = Duration.ofMillis(300);

    private PhaseTimes() {}

    /** Empty unless both members recorded their phases. Patroni doesn't. */
    public static Optional<String> read(
            Session session, ClusterAccess cluster, Leadership.Held ended) {
        try {
            LeaderChanges changes = cluster.await(cluster.store().readLeaderChanges());
            return changes.resignation()
                    .filter(resigned ->
                            resigned.term() == ended.createRevision()
                                    && !resigned.phases().isEmpty())
                    .flatMap(resigned ->
                            line(changes, resigned)
                                    .or(() -> {
                                        session.sleep(ENTRY_DELAY);
                                        return line(
                                                cluster.await(cluster.store().readLeaderChanges()),
                                                resigned);
                                    }));
        } catch (CtlException e) {
            LOG.warn(
                    "the leader has changed, but the times of the phases can't be read: {}",
                    e.getMessage());
            return Optional.empty();
        }
    }

    private static Optional<String> line(
            LeaderChanges changes, LeaderChanges.Resignation resigned) {
        return changes.entries().reversed().stream()
                .findFirst()
                .filter(entry -> entry.from().equals(Optional.of(resigned.member())))
                .map(LeaderChanges.Entry::phases)
                .filter(phases -> phases.containsAll(resigned.phases()))
                .map(PhaseTimes::text);
    }

    private static String text(List<LeaderChanges.Phase> phases) {
        return phases.stream()
                .map(phase -> phase.name() + " " + phase.millis() + " ms")
                .collect(Collectors.joining(", ", "Phases: ", ""));
    }
}
