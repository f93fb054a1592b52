package io.kumki.agent.postgres.rejoin.diverged;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Removes expired pieces of {@link KeptWal}. It checks each hour, on a thread of its own. */
public final class WalExpiry {

    private static final Duration INTERVAL = Duration.ofHours(1);

    private final Supplier<PostgresConfig> configuration;
    private final PeriodicWork removals =
            new PeriodicWork(
                    Background.virtual("wal-expiry"),
                    LoggerFactory.getLogger(WalExpiry.class),
                    "expired diverged WAL can't be removed, so it still takes room; remove it yourself");

    /**
     * @param configuration called on the loop's context
     */
    public WalExpiry(Supplier<PostgresConfig> configuration) {
        this.configuration = configuration;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        if (s.ongoing().isEmpty() && removals.isDue(INTERVAL)) {
            PostgresConfig config = configuration.get();
            removals.startIfDue(INTERVAL, () -> new KeptWal(config).removeExpired(s.wallClock()));
        }
    }
}
