package io.kumki.agent.citus;

import io.kumki.agent.ha.model.Situation;
import io.kumki.agent.node.Companion;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the coordinator's primary create a restore point every hour. On the loop's context. */
public final class RestorePointSchedule implements Companion {
    private static final Logger LOG = LoggerFactory.getLogger(RestorePointSchedule.class);
    private static final Duration INTERVAL = Duration.ofHours(1);

    /** After a start and after a failure, when other groups may not be up. */
    private static final Duration SOON = Duration.ofMinutes(5);

    private final BooleanSupplier wanted;
    private final Supplier<Future<Instant>> create;
    private Duration pause = SOON;
    private OptionalLong sinceNanos = OptionalLong.empty();

    /**
     * @param create completes on the loop's context
     */
    public RestorePointSchedule(BooleanSupplier wanted, Supplier<Future<Instant>> create) {
        this.wanted = wanted;
        this.create = create;
    }

    @Override
    public void afterTurn(Situation s) {
        if (sinceNanos.isEmpty()) {
            sinceNanos = OptionalLong.of(s.nowNanos());
        }
        if (s.since(sinceNanos.getAsLong()).compareTo(pause) < 0
                || !s.iHoldKey()
                || !s.server().primary()
                || !wanted.getAsBoolean()) {
            return;
        }
        sinceNanos = OptionalLong.of(s.nowNanos());
        pause = INTERVAL;
        create.get()
                .onFailure(failure -> {
                    pause = SOON;
                    LOG.atWarn()
                            .addKeyValue("error", failure.getMessage())
                            .log(
                                    "can't create a restore point for all Citus groups; trying again in 5 minutes");
                });
    }
}
