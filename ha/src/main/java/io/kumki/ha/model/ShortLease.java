package io.kumki.ha.model;

import io.kumki.dcs.cluster.Member;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * What this member's lease guard reports about the short lease, which fences a primary in a fast
 * failover ({@code docs/dev/fence.md}).
 *
 * @param key the secret with which beats to it are signed; empty if it can't answer any
 * @param bound the revision for which it has promised to hold the server; 0 for none
 * @param closed it grants no beat for this revision or an earlier one. A new guard has {@link
 *     #NEW}, and grants none at all
 * @param seen the last revision to which the primary's guard has said that it is bound
 * @param grantedNanos its last grant; empty while beats arrive
 * @param missingKeys the keys of the standbys that don't answer its beats
 * @param holdChangedNanos when the last hold began or ended
 */
@RecordBuilder
public record ShortLease(
        Optional<String> key,
        long bound,
        State state,
        long closed,
        long seen,
        OptionalLong grantedNanos,
        Set<String> missingKeys,
        OptionalLong holdChangedNanos)
        implements ShortLeaseBuilder.With {

    /** Between two beats. This and the next two times must match {@code guard/short-lease.c}. */
    public static final Duration INTERVAL = Duration.ofMillis(200);

    /** Without enough grants for this long, the guard wakes its agent. */
    public static final Duration LATE = Duration.ofMillis(800);

    /** Without enough grants for this long, the guard holds the server. */
    public static final Duration LENGTH = Duration.ofSeconds(2);

    /** The guard has this long to suspend all processes. */
    public static final Duration SUSPENDING = Duration.ofMillis(400);

    /** A standby waits this long after its last grant. That also allows for 2 % of clock drift. */
    public static final Duration OVER_AFTER = Duration.ofMillis(2_500);

    public static final long NEW = -1;

    /** Without a guard. */
    public static final ShortLease NONE =
            new ShortLease(
                    Optional.empty(),
                    0,
                    State.FINE,
                    0,
                    0,
                    OptionalLong.empty(),
                    Set.of(),
                    OptionalLong.empty());

    public ShortLease {
        missingKeys = Set.copyOf(missingKeys);
    }

    /** How the primary's short lease stands. */
    public enum State {
        FINE,
        /** Grants are overdue or refused. */
        LATE,
        /** It has run out, and all processes of the server are suspended. */
        HELD
    }

    /**
     * The guard's order to ask for grants.
     *
     * @param revision another one than before ends the guard's promise, and any hold
     */
    public record Beats(long revision, int needed, List<Member> grantors) {

        public static final Beats NONE = new Beats(0, 0, List.of());

        public Beats {
            grantors = List.copyOf(grantors);
        }
    }

    public boolean held() {
        return state == State.HELD;
    }

    /** Whether the rules must see this change at once. New promises and grants can wait. */
    public boolean needsTurnAfter(ShortLease before) {
        return state != before.state
                || closed != before.closed
                || !key.equals(before.key)
                || !missingKeys.equals(before.missingKeys)
                || grantedNanos.isPresent() && before.grantedNanos.isEmpty();
    }

    /** Without the keys, which don't belong in a log. */
    @Override
    public String toString() {
        return "ShortLease[%s, bound=%d, closed=%d, seen=%d]".formatted(state, bound, closed, seen);
    }
}
