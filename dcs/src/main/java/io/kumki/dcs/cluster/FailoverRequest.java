package io.kumki.dcs.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * An operator's request for another leader, as stored.
 *
 * @param leader the member that should step down. With it the request is a switchover, without it a
 *     manual failover
 * @param candidate the member that should take over; empty for the best one
 * @param scheduledAt ISO 8601 with offset, as entered; switchover only
 * @param modRevision the key's revision, 0 if it has none
 * @param requestedBy for people, such as {@code admin from 10.0.0.7}; Patroni ignores it
 * @param preparesCandidate whether the leader lets a lagging candidate catch up, and makes it
 *     synchronous, instead of refusing
 * @param site where the next leader should be; a candidate overrides it
 */
@RecordBuilder
public record FailoverRequest(
        Optional<MemberName> leader,
        Optional<MemberName> candidate,
        Optional<String> scheduledAt,
        long modRevision,
        Optional<String> requestedBy,
        WaitLimit waitLimit,
        boolean preparesCandidate,
        Optional<Site> site)
        implements FailoverRequestBuilder.With {

    public static final String PREPARE_CANDIDATE = "prepare_candidate";

    /** A value of {@link #requestedBy}. */
    public static final String BY_ROLLING_RESTART = "a rolling restart";

    /** A request of unknown origin. */
    public FailoverRequest(
            Optional<MemberName> leader,
            Optional<MemberName> candidate,
            Optional<String> scheduledAt,
            long modRevision) {
        this(
                leader,
                candidate,
                scheduledAt,
                modRevision,
                Optional.empty(),
                WaitLimit.DEFAULT,
                false,
                Optional.empty());
    }

    public static final FailoverRequest NONE =
            new FailoverRequest(Optional.empty(), Optional.empty(), Optional.empty(), 0);

    /** Returns a copy with a candidate that the leader prepares. */
    public FailoverRequest preparing(MemberName member) {
        return withCandidate(Optional.of(member)).withPreparesCandidate(true);
    }

    /** Whether this is a request at all. It needs a leader or a candidate. */
    public boolean present() {
        return leader.isPresent() || candidate.isPresent();
    }

    /**
     * The word for messages: {@code switchover} if it names a leader, else {@code manual failover}.
     */
    public String actionName() {
        return leader.isPresent() ? "switchover" : "manual failover";
    }

    /** Whether an operator may withdraw it, because it may wait for a long time. */
    public boolean cancellable() {
        return present()
                && (scheduledAt.isPresent()
                        || preparesCandidate
                        || !waitLimit.equals(WaitLimit.DEFAULT));
    }

    /** True for a request without a time. */
    public boolean isDueBefore(Instant time) {
        try {
            return scheduledAt.isEmpty()
                    || OffsetDateTime.parse(scheduledAt.get().replace(' ', 'T'))
                            .toInstant()
                            .isBefore(time);
        } catch (DateTimeParseException _) {
            return false; // no member carries out such a request
        }
    }
}
