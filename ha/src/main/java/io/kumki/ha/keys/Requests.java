package io.kumki.ha.keys;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.Optional;

/** What an operator's request for a switchover or failover means at this moment. */
public final class Requests {

    private Requests() {}

    /** The request for a switchover or failover, if one is due. */
    public static Optional<FailoverRequest> dueRequest(Situation s) {
        return Optional.of(s.cluster().failover())
                .filter(FailoverRequest::present)
                .filter(request -> !EtcdRollback.isOld(s, request))
                .filter(request -> !waitsForItsTime(s, request));
    }

    /** The leader that a due switchover asked to step down. */
    public static Optional<MemberName> askedToStepDown(Situation s) {
        return dueRequest(s).flatMap(FailoverRequest::leader);
    }

    /** Whether an operator requested a failover to this member, and so accepts a loss. */
    public static boolean askedForByHand(Situation s) {
        FailoverRequest request = s.cluster().failover();
        return request.present()
                && !EtcdRollback.isOld(s, request)
                && request.leader().isEmpty()
                && request.candidate().filter(s.me()::equals).isPresent();
    }

    public static boolean waitsForItsTime(Situation s, FailoverRequest request) {
        return request.scheduledAt().isPresent()
                && (s.paused()
                        || parse(request.scheduledAt().get())
                                .map(at -> at.toInstant().isAfter(s.wallClock()))
                                .orElse(true));
    }

    /** When the next scheduled request is due, for the loop to wake up in time. */
    public static Optional<Duration> untilScheduled(Situation s) {
        return s.cluster()
                .failover()
                .scheduledAt()
                .filter(_ -> !s.paused())
                .flatMap(Requests::parse)
                .map(at -> Duration.between(s.wallClock(), at.toInstant()))
                .filter(left -> !left.isNegative());
    }

    public static Optional<OffsetDateTime> parse(String text) {
        try {
            return Optional.of(OffsetDateTime.parse(text.replace(' ', 'T')));
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }
}
