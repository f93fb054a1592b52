package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Keeps two standbys from removing their data at the same time.
 *
 * <p>Without room for two copies, a new base backup removes the old data first. So a member first
 * publishes the state {@code creating replica}, and then checks the others in a read of etcd that
 * includes this state. Of two such members, at least one sees the other and keeps its data.
 */
public final class CopyAnnouncement {
    public static final String ON_REQUEST = "reinitialize.announces";
    static final String AUTOMATIC = "rejoin.announces";

    /** If etcd doesn't show the state by then, the copy begins and keeps the old data. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private CopyAnnouncement() {}

    /** Waits until etcd shows the announcement; empty if the copy may begin. */
    public static Optional<Decision> first(Situation s, String rule) {
        return s.server().control().isEmpty() || isPublished(s)
                ? Optional.empty()
                : waits(
                        s,
                        rule,
                        "this member announces its new base backup, so that two standbys don't remove their data at once");
    }

    /** Keeps the announcement up for another turn; empty once its time is over. */
    public static Optional<Decision> waits(Situation s, String rule, String reason) {
        long since = s.memory().standby().announcedSinceNanos().orElse(s.nowNanos());
        if (s.since(since).compareTo(LIMIT) >= 0) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                rule,
                                reason,
                                s.memory()
                                        .inStandby(it ->
                                                it.withAnnouncedSinceNanos(OptionalLong.of(since))))
                        .after(Duration.ofMillis(50)));
    }

    /** Any other decision ends the announcement: the copy has begun, or is no longer due. */
    public static Decision endedUnlessRepeated(Decision decision) {
        if (decision.memory().standby().announcedSinceNanos().isEmpty()
                || decision.rule().equals(ON_REQUEST)
                || decision.rule().equals(AUTOMATIC)) {
            return decision;
        }
        return new Decision(
                decision.rule(),
                decision.reason(),
                decision.actions(),
                decision.memory().inStandby(it -> it.withAnnouncedSinceNanos(OptionalLong.empty())),
                decision.next(),
                decision.severity());
    }

    public static boolean isPublished(Situation s) {
        return s.cluster().member(s.me()).filter(CopyAnnouncement::isCopying).isPresent();
    }

    public static boolean isCopying(Member member) {
        return member.status().state().is(ServerState.CREATING_REPLICA);
    }
}
