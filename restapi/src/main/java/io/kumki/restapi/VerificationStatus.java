package io.kumki.restapi;

import java.time.Duration;
import java.util.Optional;

/**
 * One member's test restores. Any member may have run one, so the newest of all members counts.
 *
 * @param interval of the schedule, if there is one
 * @param last with any outcome
 * @param lastVerdict the last one that passed or failed
 * @param step what the running one is doing
 */
public record VerificationStatus(
        Optional<Duration> interval,
        Optional<Verification> last,
        Optional<Verification> lastVerdict,
        Optional<String> step) {

    public static final VerificationStatus NONE =
            new VerificationStatus(
                    Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
}
