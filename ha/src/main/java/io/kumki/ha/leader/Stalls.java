package io.kumki.ha.leader;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Durations;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.LeaderMemory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Whether this member's primary can commit, and how long it may be unable to. The rules, the health
 * checks, the poolers and the verdict all ask here.
 */
public final class Stalls {

    /** A disk or a machine may hesitate this long. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * The limit with {@code fast_failover}. It is also the shortest limit for a server that may
     * only be busy.
     */
    private static final Duration SHORT_LIMIT = ClusterSettings.FAST_STALL_LIMIT;

    /** The time that a leader needs to ask for a successor. */
    private static final Duration ASKING = Duration.ofSeconds(3);

    private Stalls() {}

    /** The stall of the server that this member leads with. Of two, the older one counts. */
    public static Optional<Stall> of(Situation s) {
        if (!s.server().running() || s.server().standby() || s.machines().cutOff()) {
            return Optional.empty();
        }
        Optional<Stall> silence = silence(s);
        return s.server()
                .health()
                .stall()
                .filter(seen ->
                        silence.isEmpty()
                                || seen.blocksWrites()
                                        && seen.age().compareTo(silence.get().age()) > 0)
                .or(() -> silence)
                .map(stall -> withoutHold(s, stall));
    }

    /** The time for which the lease guard held the server says nothing about its health. */
    private static Stall withoutHold(Situation s, Stall stall) {
        OptionalLong resumed = s.machines().shortLease().holdChangedNanos();
        return resumed.isEmpty()
                ? stall
                : new Stall(
                        stall.cause(),
                        stall.text(),
                        Durations.shorter(stall.age(), s.since(resumed.getAsLong())));
    }

    /** The time of a start doesn't count, because it has its own limit. */
    private static Optional<Stall> silence(Situation s) {
        if (!s.server().silent()) {
            return Optional.empty();
        }
        LeaderMemory known = s.memory().leader();
        Duration age = s.since(known.crashedSinceNanos().orElse(s.nowNanos()));
        if (known.downSeenNanos().isPresent()) {
            age = Durations.shorter(age, s.since(known.downSeenNanos().getAsLong()));
        }
        return Optional.of(new Stall(Stall.Cause.SILENT, "it answers no query", age));
    }

    /** A stall that has lasted so long that clients should be sent elsewhere. */
    public static Optional<Stall> blockingWrites(Situation s) {
        return of(s).filter(stall -> stall.blocksWrites() && stall.age().compareTo(PATIENCE) >= 0);
    }

    /** How long this member keeps the leadership, although another one could take over. */
    public static Duration limit(Situation s, Stall.Cause cause) {
        Duration ofStart = Durations.longer(s.settings().primaryStartTimeout(), SHORT_LIMIT);
        boolean fast = s.settings().fastFailover();
        Duration set =
                fast
                        ? s.settings().primaryStallTimeout()
                        : Durations.longer(
                                s.settings().primaryStallTimeout(),
                                s.settings().defaultStallTimeout());
        Duration limit = set.isPositive() ? set : fast ? SHORT_LIMIT : ofStart;
        return switch (cause) {
            // A full or failing disk won't recover by itself, so fast failover doesn't wait.
            case STORAGE_FAILS, FULL -> fast && set.isZero() ? Duration.ZERO : limit;
            case DISK_HANGS, NO_SESSIONS -> limit;
            // the first queries of a new agent may be slow for reasons of its own
            case SILENT ->
                    Durations.longer(
                            limit, s.memory().leader().leadLapsed() ? ofStart : SHORT_LIMIT);
        };
    }

    static boolean isOverdue(Situation s, Stall stall) {
        return stall.age().compareTo(limit(s, stall.cause())) > 0;
    }

    /**
     * Whether this leader has stopped its server by force, or will within seconds if a member can
     * take over.
     */
    public static boolean endLeadershipSoon(Situation s) {
        if (!s.iHoldKey() || s.paused() || OtherMembers.toAsk(s, Optional.empty()).isEmpty()) {
            return false;
        }
        return s.memory().leader().stoppedBecause().isPresent()
                || blockingWrites(s)
                        .filter(stall -> !stall.allowsCleanStop())
                        .map(stall -> limit(s, stall.cause()).minus(stall.age()))
                        .filter(left ->
                                left.compareTo(PATIENCE) <= 0 && left.plus(ASKING).isPositive())
                        .isPresent();
    }
}
