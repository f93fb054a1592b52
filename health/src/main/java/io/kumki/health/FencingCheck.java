package io.kumki.health;

import io.kumki.health.Finding.Check;
import java.util.Optional;

/** Checks what would stop a primary whose agent hangs. It applies outside maintenance mode. */
public record FencingCheck(boolean watchdogArmed, boolean leaseGuardRuns) {

    public Optional<Finding> finding() {
        if (watchdogArmed) {
            return Optional.empty();
        }
        return Optional.of(
                leaseGuardRuns
                        ? Check.fencing.note(
                                "it has no armed watchdog, which would reset a frozen machine",
                                "See docs/options/watchdog.md.")
                        : Check.fencing.warning(
                                "it has neither a watchdog nor a lease guard, so a hung agent can leave two primaries",
                                "Set lease_guard: required, or see docs/options/watchdog.md."));
    }
}
