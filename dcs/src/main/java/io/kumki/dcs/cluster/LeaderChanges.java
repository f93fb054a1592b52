package io.kumki.dcs.cluster;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The recorded changes of leader. They are for people: no decision depends on them.
 *
 * @param entries oldest first
 * @param modRevision the revision of the entries' key, 0 if it is absent
 * @param resignation the last time that a leader gave up the leader key
 */
public record LeaderChanges(
        List<Entry> entries, long modRevision, Optional<Resignation> resignation) {

    public static final LeaderChanges NONE = new LeaderChanges(List.of(), 0, Optional.empty());

    /** Every read of the cluster fetches the key, so it stays small. */
    private static final int KEPT = 25;

    public LeaderChanges {
        entries = List.copyOf(entries);
    }

    /**
     * One change of leader.
     *
     * @param timeline the timeline that the new leader started; 0 if it started none
     * @param from empty if the former leader isn't known
     * @param loss what was lost, or that nothing was
     * @param phases of a planned hand-over, in order. Only the newest entry keeps them
     */
    public record Entry(
            Instant time,
            int timeline,
            Optional<MemberName> from,
            MemberName to,
            String reason,
            Optional<String> requestedBy,
            String loss,
            List<Phase> phases) {

        public Entry {
            phases = List.copyOf(phases);
        }

        private Entry withoutPhases() {
            return new Entry(time, timeline, from, to, reason, requestedBy, loss, List.of());
        }

        /** Such as {@code switchover, requested by admin from 10.0.0.7; nothing was lost}. */
        public String explanation() {
            return reason
                    + requestedBy.map(who -> ", requested by " + who).orElse("")
                    + (loss.isEmpty() ? "" : "; " + loss);
        }
    }

    /**
     * Why a leader gave up the leader key. Its successor can't find that out otherwise.
     *
     * @param term the create revision of the leader key
     * @param lastLsn the end of its WAL, if it stopped cleanly
     * @param phases its part of a planned hand-over
     * @param switchoverAt when it stepped down, if an operator had asked for that
     */
    public record Resignation(
            MemberName member,
            long term,
            String reason,
            Optional<Lsn> lastLsn,
            List<Phase> phases,
            Optional<Instant> switchoverAt) {
        public Resignation {
            phases = List.copyOf(phases);
        }
    }

    /** How long one step of a hand-over took, on the clock of the member that performed it. */
    public record Phase(String name, long millis) {

        public static Phase between(String name, long fromNanos, long toNanos) {
            return new Phase(name, (toNanos - fromNanos) / 1_000_000);
        }
    }

    /** With one more entry, and without those that are too old. */
    public LeaderChanges with(Entry entry) {
        List<Entry> all = new ArrayList<>(entries);
        all.replaceAll(Entry::withoutPhases);
        all.add(entry);
        return new LeaderChanges(
                all.subList(Math.max(0, all.size() - KEPT), all.size()), modRevision, resignation);
    }
}
