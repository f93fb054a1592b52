package io.kumki.agent.features.citus;

import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats the {@link GroupInspection} while this member leads the coordinator group, and turns
 * symptoms that last into problems. Its own thread keeps a dead machine from delaying the {@link
 * Registrar}. Thread-safe.
 */
final class Inspector {

    private static final Logger LOG = LoggerFactory.getLogger(Inspector.class);

    /** Each inspection costs two logins to every primary. */
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    /** While there is a symptom, and after a change of primary. */
    private static final Duration SHORT_INTERVAL = Duration.ofSeconds(1);

    private final CitusDatabase database;
    private final Runnable onChange;
    private final LongSupplier nanoClock;
    private final PeriodicWork work =
            new PeriodicWork(
                    Background.virtual("citus-inspection"),
                    LOG,
                    "can't inspect the Citus groups; trying again");

    private Map<Integer, Optional<MemberName>> primaries = Map.of();
    private Deadline afterChange = Deadline.in(Duration.ZERO);
    private Symptoms symptoms = Symptoms.none(0);

    /**
     * @param onChange called when the problems have changed
     */
    Inspector(CitusDatabase database, Runnable onChange, LongSupplier nanoClock) {
        this.database = database;
        this.onChange = onChange;
        this.nanoClock = nanoClock;
    }

    /**
     * Starts an inspection if one is due.
     *
     * @param registered the groups whose row names their running primary
     */
    synchronized void follow(SortedMap<Integer, ClusterView> groups, Set<Integer> registered) {
        if (registered.isEmpty()) {
            return;
        }
        if (primaries.isEmpty()) {
            symptoms = Symptoms.none(nanoClock.getAsLong());
        }
        Map<Integer, Optional<MemberName>> now = new TreeMap<>();
        registered.forEach(
                group -> now.put(group, groups.getOrDefault(group, ClusterView.EMPTY).leader()));
        if (!now.equals(primaries)) {
            primaries = now;
            // until a dead standby's key has expired, its group's sessions don't count as orphans
            afterChange =
                    Deadline.in(
                            groups.values().stream()
                                    .map(view -> view.settings().timing().ttl())
                                    .reduce(Duration.ZERO, Durations::longer)
                                    .multipliedBy(2));
            work.startSoon(() -> inspect(groups, true));
            return;
        }
        boolean changed = !afterChange.passed();
        work.startIfDue(
                changed || symptoms.any() ? SHORT_INTERVAL : INTERVAL,
                () -> inspect(groups, changed));
    }

    private void inspect(SortedMap<Integer, ClusterView> groups, boolean afterAChange) {
        try (GroupInspection inspection = new GroupInspection(database)) {
            inspection.visit();
            if (afterAChange) {
                inspection.endOrphans(groups);
            }
            inspection.query();
            judge(inspection.symptoms());
        }
    }

    private synchronized void judge(List<Symptom> seen) {
        List<String> before = problems();
        symptoms = symptoms.after(seen, nanoClock.getAsLong());
        if (!problems().equals(before)) {
            onChange.run();
        }
    }

    synchronized List<String> problems() {
        return primaries.isEmpty() ? List.of() : symptoms.problems(nanoClock.getAsLong());
    }

    /** Forgets everything, because this member no longer leads. */
    synchronized void forget() {
        primaries = Map.of();
    }
}
