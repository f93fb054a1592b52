package io.kumki.agent.postgres.rejoin.diverged;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the position from which two timeline histories differ. It is a pure function. */
final class Fork {

    private Fork() {}

    /**
     * @param history the timelines before {@code timeline}, oldest first
     */
    record Line(List<Entry> history, int timeline) {

        int timelineAt(int index) {
            return index < history.size() ? history.get(index).timeline() : timeline;
        }

        Optional<Lsn> endAt(int index) {
            return index < history.size()
                    ? Optional.of(history.get(index).switchLsn())
                    : Optional.empty();
        }
    }

    /** Empty if both histories are the same. */
    static Optional<Lsn> of(Line one, Line other) {
        for (int i = 0; i < Math.max(one.history().size(), other.history().size()); i++) {
            if (!one.endAt(i).equals(other.endAt(i))
                    || one.timelineAt(i + 1) != other.timelineAt(i + 1)) {
                return Stream.concat(one.endAt(i).stream(), other.endAt(i).stream())
                        .min(Lsn::compareTo);
            }
        }
        return Optional.empty();
    }
}
