package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.time.LoopClock;
import io.kumki.restapi.BackupControl.Refused;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Carries a request about backups to the loop's context, and refuses it while backups are off.
 *
 * @param settings called on the loop's context
 */
public record BackupRequests(Supplier<Optional<BackupSettings>> settings, LoopClock clock) {

    /** Any thread may call it. */
    public <T> Future<T> onLoop(Function<BackupSettings, T> step) {
        return clock.onLoop(() ->
                Future.succeededFuture(
                        step.apply(settings.get().orElseThrow(Refused::backupsAreOff))));
    }
}
