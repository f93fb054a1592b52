package io.kumki.ha.standby;

import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyMemory;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.slots.LogicalSlots;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/** Another member leads, and the local server is up. */
public final class FollowerRules {

    /** A WAL receiver tries again every 5 s by default: a short restart isn't worth a change. */
    private static final Duration CASCADE_PATIENCE = Duration.ofSeconds(8);

    /** After this time the configured upstream is tried again. */
    private static final Duration CASCADE_AVOIDED = Duration.ofMinutes(5);

    private FollowerRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (!s.otherLeads()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (s.server().answer().orElse(null)) {
                    case null ->
                            Decision.of(
                                    "follower.server-silent",
                                    "the server runs but didn't answer in time",
                                    s.memory());
                    case LocalServer.Answer.Primary _ ->
                            Decision.of(
                                    "pause.primary-without-lock",
                                    "maintenance mode: a second primary keeps running although "
                                            + s.cluster().leader().orElseThrow()
                                            + " holds the leader key",
                                    s.memory());
                    case LocalServer.Answer.Standby standby -> standby(s, standby);
                });
    }

    private static Decision standby(Situation s, LocalServer.Answer.Standby standby) {
        StandbyTarget target = Following.target(s);
        if (target.source() == StandbyTarget.Source.LAST) {
            return Decision.of(
                    "follower.nobody-to-stream-from",
                    "the leader publishes no address: the last upstream stays",
                    s.memory());
        }
        if (!s.followsTarget() && !s.reached(s.memory().rejoin().retryAtNanos())) {
            return Decision.of(
                            "follower.waits-to-retry",
                            "following " + target.described() + " failed a moment ago",
                            s.memory())
                    .after(s.untilRetry());
        }
        if (!s.followsTarget()) {
            return NewLeaderRules.beforeFollowing(s, target)
                    .orElseGet(() ->
                            Decision.of(
                                    "follower.changes-upstream",
                                    "following "
                                            + target.described()
                                            + " now"
                                            + Comparison.uncompared(s),
                                    s.memory(),
                                    new Action.Start(new Operation.Follow(target))));
        }
        if (target.source() == StandbyTarget.Source.ARCHIVE) {
            return readsArchive(s);
        }
        boolean streams = standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        if (streams) {
            return copiesSlots(s, target)
                    .orElseGet(() ->
                            Decision.of(
                                    "follower.streams",
                                    "no action. I am ("
                                            + s.me()
                                            + "), a secondary, and following a leader ("
                                            + s.cluster().leader().orElseThrow()
                                            + ")",
                                    s.memory()));
        }
        return leavesUpstream(s, target).orElseGet(() -> RejoinRules.stalled(s));
    }

    /** A rewind wouldn't help on a foreign timeline, because the server would replay it again. */
    private static Decision readsArchive(Situation s) {
        return TimelineCheck.isUnknownToLeader(s.cluster(), s.timeline())
                        && !EtcdRollback.leaderKeyIsOld(s)
                ? Decision.of(
                                "follower.reads-foreign-timeline",
                                "timeline "
                                        + s.timeline()
                                        + " came from the archive and isn't the leader's, so this"
                                        + " server has the wrong data. Remove the tag nostream, and"
                                        + " the member rejoins the leader",
                                s.memory())
                        .needingOperator()
                : Decision.of(
                        "follower.reads-archive",
                        "tagged nostream: WAL comes from the archive only",
                        s.memory());
    }

    /**
     * Copying a logical slot restarts the standby. That never happens in maintenance mode or before
     * a change of leader.
     */
    private static Optional<Decision> copiesSlots(Situation s, StandbyTarget target) {

        SortedMap<String, PermanentSlot.Logical> missing = LogicalSlots.missing(s);
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        Optional<Upstream> primary = Following.leader(s.self(), s.cluster());
        if (primary.isEmpty()
                || s.paused()
                || s.cluster().failover().present()
                || !s.reached(s.memory().slots().copyAgainNanos())) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                        "follower.copies-logical-slots",
                        "restarting with the logical slots "
                                + String.join(", ", missing.keySet())
                                + " of "
                                + primary.get(),
                        s.memory(),
                        new Action.Start(new Operation.CopySlots(primary.get(), missing, target))));
    }

    /** A cascading standby whose upstream sends nothing streams from the leader for a while. */
    private static Optional<Decision> leavesUpstream(Situation s, StandbyTarget target) {
        Optional<Upstream> upstream =
                target.upstream().filter(from -> Following.cascade(s).equals(Optional.of(from)));
        Rejoin rejoin = s.memory().rejoin();
        boolean stalled =
                rejoin.stalledSinceNanos().isPresent()
                        && s.since(rejoin.stalledSinceNanos().getAsLong())
                                        .compareTo(CASCADE_PATIENCE)
                                > 0;
        if (upstream.isEmpty()
                || !stalled
                || !s.reached(rejoin.retryAtNanos())
                || Following.leader(s.self(), s.cluster()).isEmpty()) {
            return Optional.empty();
        }
        Memory memory =
                s.memory()
                        .inStandby(it ->
                                it.withAvoided(
                                        Optional.of(
                                                new StandbyMemory.Avoided(
                                                        upstream.get().member().orElseThrow(),
                                                        s.nowNanos() + CASCADE_AVOIDED.toNanos()))))
                        .withRejoin(rejoin.withStalledSince(OptionalLong.of(s.nowNanos())));
        return Optional.of(
                Decision.of(
                        "follower.leaves-upstream",
                        "nothing is received from "
                                + upstream.get()
                                + ": streaming from the leader for "
                                + CASCADE_AVOIDED.toMinutes()
                                + " min",
                        memory,
                        new Action.Start(
                                new Operation.Follow(Following.target(s.withMemory(memory))))));
    }
}
