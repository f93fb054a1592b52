package io.kumki.ha.history;

import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/** The signs that a primary without the leader key doesn't have the cluster's newest data. */
public final class StaleData {
    private StaleData() {}

    /** Why data that a primary wrote on this timeline isn't the cluster's. */
    public static Optional<String> why(Situation s, int timeline) {
        int cluster = s.cluster().history().clusterTimeline();
        if (timeline < cluster) {
            return Optional.of("it is on timeline " + timeline + ", the cluster on " + cluster);
        }
        return begunByAnother(s, timeline).or(() -> EarlierCopy.why(s));
    }

    /** If two members began timelines with one number, etcd shows which of them led last. */
    public static Optional<String> begunByAnother(Situation s, int timeline) {
        TimelineHistory history = s.cluster().history();
        return timeline != history.clusterTimeline() || history.entries().isEmpty()
                ? Optional.empty()
                : history.entries()
                        .getLast()
                        .newLeader()
                        .map(first -> lastWriter(s, timeline).orElse(first))
                        .filter(leader -> !leader.equals(s.me().value()))
                        .map(leader ->
                                leader
                                        + " began the cluster's timeline "
                                        + timeline
                                        + ", not this member");
    }

    /** A leader that reuses a number may die after it writes the status, but before the history. */
    private static Optional<String> lastWriter(Situation s, int timeline) {
        return s.cluster()
                .status()
                .writer()
                .filter(writer -> writer.timeline() == timeline)
                .map(writer -> writer.name().value());
    }

    /**
     * The last leader was elected as a standby, and may have taken writes before it published its
     * timeline.
     */
    public static Optional<String> unpublishedPromotion(Situation s, int timeline) {
        if (s.memory().history().timelines().told()
                || ledLast(s)
                || timeline > Math.max(1, s.cluster().history().clusterTimeline())) {
            return Optional.empty();
        }
        return OtherMembers.formerLeader(s)
                .filter(last -> !(OtherMembers.answers(s).get(last) instanceof PeerAnswer.Reached))
                .map(last ->
                        last
                                + " led last and may have been promoted, but its server doesn't answer");
    }

    public static boolean ledLast(Situation s) {
        return OtherMembers.formerLeader(s).filter(s.me()::equals).isPresent();
    }
}
