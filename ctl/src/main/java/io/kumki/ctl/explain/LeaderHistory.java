package io.kumki.ctl.explain;

import io.kumki.ctl.output.Timestamps;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.TimelineHistory;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Joins the recorded changes of leader with the timeline history, which also has the promotions by
 * Patroni.
 */
public final class LeaderHistory {

    /** The time of a promotion that the history has no time for. */
    private static final Instant UNKNOWN = Instant.EPOCH;

    /** A timeline's number can be used again after a restore, so the times must match as well. */
    private static final Duration SAME_PROMOTION = Duration.ofHours(1);

    private final TimelineHistory timelines;
    private final LeaderChanges recorded;
    private final Clock clock;

    /** The timelines that members have written. */
    private final NavigableSet<Integer> written;

    public LeaderHistory(TimelineHistory timelines, LeaderChanges recorded, Clock clock) {
        this.timelines = timelines;
        this.recorded = recorded;
        this.clock = clock;
        this.written =
                timelines.entries().stream()
                        .filter(entry -> !entry.skipped())
                        .map(TimelineHistory.Entry::timeline)
                        .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Oldest first. */
    public List<LeaderChanges.Entry> changes() {
        List<LeaderChanges.Entry> all = new ArrayList<>(recorded.entries());
        Optional<MemberName> before = Optional.empty();
        for (TimelineHistory.Entry ended : timelines.entries()) {
            Optional<MemberName> to =
                    ended.newLeader()
                            .filter(name -> !name.isBlank() && !name.contains("/"))
                            .map(MemberName::new);
            if (!ended.skipped() && to.isPresent() && recordOf(ended).isEmpty()) {
                all.add(
                        new LeaderChanges.Entry(
                                time(ended),
                                started(ended),
                                before,
                                to.get(),
                                "no reason is recorded",
                                Optional.empty(),
                                "",
                                List.of()));
            }
            before = to;
        }
        all.sort(Comparator.comparing(LeaderChanges.Entry::time));
        return all;
    }

    /** The change of leader that ended a timeline. */
    public Optional<LeaderChanges.Entry> recordOf(TimelineHistory.Entry ended) {
        int started = started(ended);
        return recorded.entries().reversed().stream()
                .filter(change -> !ended.skipped() && change.timeline() == started)
                .filter(change -> ended.newLeader().map(change.to().value()::equals).orElse(true))
                .filter(change ->
                        time(ended).equals(UNKNOWN)
                                || Duration.between(time(ended), change.time())
                                                .abs()
                                                .compareTo(SAME_PROMOTION)
                                        < 0)
                .findFirst();
    }

    /** Such as {@code pg2 took over from pg1: switchover; nothing was lost}. */
    public static String sentence(LeaderChanges.Entry change) {
        String what =
                change.from()
                        .map(from ->
                                from.equals(change.to())
                                        ? " was promoted again"
                                        : " took over from " + from)
                        .orElse(" took over");
        return change.to() + what + ": " + change.explanation();
    }

    /** Empty if the time isn't known. */
    public static Optional<Instant> timeOf(LeaderChanges.Entry change) {
        return Optional.of(change.time()).filter(time -> !time.equals(UNKNOWN));
    }

    private Instant time(TimelineHistory.Entry ended) {
        return ended.time()
                .flatMap(text -> Timestamps.parse(text, clock))
                .map(OffsetDateTime::toInstant)
                .orElse(UNKNOWN);
    }

    private int started(TimelineHistory.Entry ended) {
        return Objects.requireNonNullElse(
                written.higher(ended.timeline()), timelines.clusterTimeline());
    }
}
