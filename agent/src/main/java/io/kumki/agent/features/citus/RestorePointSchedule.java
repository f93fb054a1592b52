package io.kumki.agent.features.citus;

import io.kumki.agent.node.Companion;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.CitusStatus;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the coordinator's primary create a restore point every hour, and when the groups have
 * changed. On the loop's context.
 */
public final class RestorePointSchedule implements Companion {
    private static final Logger LOG = LoggerFactory.getLogger(RestorePointSchedule.class);
    private static final Duration INTERVAL = Duration.ofHours(1);

    /** After a start and after a failure, when other groups may not be up. */
    private static final Duration SOON = Duration.ofMinutes(5);

    /** Between the tries after a change, while a new group takes its first backup. */
    private static final Duration AFTER_CHANGE = Duration.ofSeconds(15);

    /** The cluster whose points these are. Futures complete on the loop's context. */
    public interface Points {
        boolean wanted();

        /** Empty while a group isn't registered. */
        Optional<Set<Integer>> groups();

        Future<?> create();

        /** Creates one unless the newest is for the present groups. */
        Future<?> cover();
    }

    private final Points points;
    private Duration pause = SOON;
    private OptionalLong sinceNanos = OptionalLong.empty();
    private Optional<Set<Integer>> covered = Optional.empty();
    private OptionalLong triedNanos = OptionalLong.empty();
    private boolean busy;

    public RestorePointSchedule(Points points) {
        this.points = points;
    }

    /** The result of {@link Points#groups}. */
    public static Optional<Set<Integer>> registeredGroups(CitusStatus status) {
        return status.registration()
                .map(CitusStatus.Registration::registered)
                .filter(registered ->
                        registered.size() > 1 && registered.equals(status.groups().keySet()));
    }

    @Override
    public void afterTurn(Situation s) {
        if (sinceNanos.isEmpty()) {
            sinceNanos = OptionalLong.of(s.nowNanos());
        }
        if (!s.iHoldKey() || !s.server().primary() || !points.wanted()) {
            covered = Optional.empty();
        } else if (!busy && s.since(sinceNanos.getAsLong()).compareTo(pause) >= 0) {
            create(s);
        } else if (!busy) {
            coverChange(s);
        }
    }

    private void create(Situation s) {
        sinceNanos = OptionalLong.of(s.nowNanos());
        pause = INTERVAL;
        busy = true;
        points.create()
                .onComplete(_ -> busy = false)
                .onFailure(failure -> {
                    pause = SOON;
                    LOG.atWarn()
                            .addKeyValue("error", failure.getMessage())
                            .log(
                                    "can't create a restore point for all Citus groups; trying again in 5 minutes");
                });
    }

    /** The hourly point warns if this keeps failing. */
    private void coverChange(Situation s) {
        Optional<Set<Integer>> groups = points.groups();
        if (groups.isEmpty()
                || groups.equals(covered)
                || triedNanos.isPresent()
                        && s.since(triedNanos.getAsLong()).compareTo(AFTER_CHANGE) < 0) {
            return;
        }
        triedNanos = OptionalLong.of(s.nowNanos());
        busy = true;
        points.cover()
                .onComplete(_ -> busy = false)
                .onSuccess(_ -> covered = groups)
                .onFailure(failure ->
                        LOG.atDebug()
                                .addKeyValue("error", failure.getMessage())
                                .log("the present Citus groups have no restore point yet"));
    }
}
