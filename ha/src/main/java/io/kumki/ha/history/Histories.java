package io.kumki.ha.history;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.TimelineHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The history of timelines as a leader publishes it. */
public final class Histories {

    /** The maximum of consecutive skipped numbers to list. More would only fill the key. */
    private static final int LONGEST_GAP = 20;

    private Histories() {}

    /**
     * Whether a promotion left this number out, since the archive had it from another cluster or
     * member.
     */
    static boolean skipped(TimelineHistory published, int timeline) {
        return published.entries().stream()
                .anyMatch(entry -> entry.timeline() == timeline && entry.skipped());
    }

    /** Whether the newest entry names another member: a number was reused, or a member renamed. */
    public static boolean endsWithAnother(TimelineHistory published, MemberName self) {
        return !published.entries().isEmpty()
                && published
                        .entries()
                        .getLast()
                        .newLeader()
                        .filter(name -> !name.equals(self.value()))
                        .isPresent();
    }

    /**
     * The entries of the local history file. Published entries keep their time and leader. The
     * newest entry is this member's promotion. Another member may have been promoted at the same
     * position, so only the time shows whether that entry is already published.
     *
     * <p>A promotion skips numbers whose history files are in the archive, from a lost member or an
     * earlier cluster. They get entries too, because the cluster's timeline is the last entry's
     * plus one. A skipped timeline counts as diverged at the position of that promotion.
     *
     * @param timeline the current one
     * @param max newest entries kept; 0 keeps all
     */
    public static TimelineHistory merge(
            TimelineHistory local,
            TimelineHistory published,
            MemberName self,
            int timeline,
            int max) {
        Map<Integer, List<TimelineHistory.Entry>> byTimeline =
                published.entries().stream()
                        .collect(
                                Collectors.groupingBy(
                                        TimelineHistory.Entry::timeline,
                                        TreeMap::new,
                                        Collectors.toList()));
        List<TimelineHistory.Entry> merged = new ArrayList<>();
        for (int i = 0; i < local.entries().size(); i++) {
            TimelineHistory.Entry entry = local.entries().get(i);
            boolean newest = i == local.entries().size() - 1;
            Optional<TimelineHistory.Entry> known =
                    byTimeline.getOrDefault(entry.timeline(), List.of()).stream()
                            .filter(other -> other.switchLsn().equals(entry.switchLsn()))
                            .filter(other -> other.newLeader().isPresent())
                            .filter(other -> !newest || other.time().equals(entry.time()))
                            .findFirst();
            TimelineHistory.Entry merging =
                    known.orElseGet(() -> newest ? promotedBy(entry, self) : withoutTime(entry));
            merged.add(merging);
            int next = newest ? timeline : local.entries().get(i + 1).timeline();
            int first = Math.max(entry.timeline() + 1, next - LONGEST_GAP);
            for (int skipped = first; skipped < next; skipped++) {
                merged.add(skipped(skipped, merging));
            }
        }
        int from = max > 0 ? Math.max(0, merged.size() - max) : 0;
        return new TimelineHistory(true, merged.subList(from, merged.size()));
    }

    private static TimelineHistory.Entry skipped(int timeline, TimelineHistory.Entry after) {
        return new TimelineHistory.Entry(
                timeline,
                after.switchLsn(),
                TimelineHistory.SKIPPED + ": the archive has a history file of this number",
                after.time(),
                after.newLeader());
    }

    private static TimelineHistory.Entry promotedBy(TimelineHistory.Entry entry, MemberName self) {
        return new TimelineHistory.Entry(
                entry.timeline(),
                entry.switchLsn(),
                entry.reason(),
                entry.time(),
                Optional.of(self.value()));
    }

    private static TimelineHistory.Entry withoutTime(TimelineHistory.Entry entry) {
        return new TimelineHistory.Entry(
                entry.timeline(),
                entry.switchLsn(),
                entry.reason(),
                Optional.empty(),
                Optional.empty());
    }
}
