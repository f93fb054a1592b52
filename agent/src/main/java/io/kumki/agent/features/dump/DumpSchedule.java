package io.kumki.agent.features.dump;

import io.kumki.restapi.DumpStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * When to look for due dumps, and how the last scheduled ones ended. Used on the loop's context.
 */
final class DumpSchedule {
    /** Between two questions to a preferred member, and before the first retry. */
    private static final Duration PAUSE = Duration.ofMinutes(1);

    private final Duration interval;
    private Optional<Instant> lastSuccess = Optional.empty();
    private Optional<Instant> responsibleSince = Optional.empty();
    private Optional<String> error = Optional.empty();
    private OptionalLong notBeforeNanos = OptionalLong.empty();
    private Duration retry = PAUSE;
    private boolean nothingMatches;

    DumpSchedule(Duration interval) {
        this.interval = interval;
    }

    boolean due(Instant now, long nowNanos) {
        return nowNanos - notBeforeNanos.orElse(nowNanos) >= 0
                && (error.isPresent()
                        || lastSuccess
                                .filter(last -> DumpPlan.sameInterval(last, now, interval))
                                .isEmpty());
    }

    void began(Instant now) {
        responsibleSince = responsibleSince.or(() -> Optional.of(now));
    }

    void leftToAnother(long nowNanos) {
        responsibleSince = Optional.empty();
        error = Optional.empty();
        nothingMatches = false;
        notBeforeNanos = OptionalLong.of(nowNanos + PAUSE.toNanos());
    }

    void succeeded(List<DumpFile> files) {
        lastSuccess = files.stream().map(DumpFile::time).min(Comparator.naturalOrder());
        nothingMatches = files.stream().allMatch(file -> file.database().equals(DumpFile.ROLES));
        error = Optional.empty();
        retry = PAUSE;
    }

    void failed(String reason, long nowNanos) {
        error = Optional.of(reason);
        notBeforeNanos = OptionalLong.of(nowNanos + retry.toNanos());
        retry = Collections.min(List.of(retry.multipliedBy(2), interval));
    }

    DumpStatus status(Instant now) {
        Instant limit = now.minus(interval.multipliedBy(2));
        boolean overdue =
                responsibleSince.filter(limit::isAfter).isPresent()
                        && lastSuccess.filter(limit::isBefore).isEmpty();
        return new DumpStatus(
                responsibleSince.isPresent(), lastSuccess, overdue, nothingMatches, error);
    }
}
