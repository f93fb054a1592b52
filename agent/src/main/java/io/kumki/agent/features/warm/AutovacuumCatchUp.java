package io.kumki.agent.features.warm;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.node.Companion;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an {@link AnalyzePass} some time after a promotion or a crash. Both lose the counters by
 * which autovacuum chooses its tables.
 */
public final class AutovacuumCatchUp implements Companion {

    private static final Logger LOG = LoggerFactory.getLogger(AutovacuumCatchUp.class);

    /** Before the first pass, so that clients and rejoins come first, and between passes. */
    private static final Duration DELAY = Duration.ofMinutes(5);

    /** A table that is locked or fails in so many passes is left to autovacuum. */
    private static final int PASSES = 3;

    private final Supplier<PostgresConfig> configuration;
    private final PeriodicWork passes =
            new PeriodicWork(
                    Background.platform("autovacuum-catch-up"),
                    LOG,
                    "can't restore the counters by which autovacuum chooses its tables; run ANALYZE in each database");
    private volatile boolean wanted;
    private String term = "";
    private long termSinceNanos;
    private AtomicInteger passesLeft = new AtomicInteger();

    /**
     * @param configuration called on the loop's context
     */
    public AutovacuumCatchUp(Supplier<PostgresConfig> configuration) {
        this.configuration = configuration;
    }

    @Override
    public void afterTurn(Situation s) {
        if (isDue(s) && passes.isDue(DELAY)) {
            PostgresConfig config = configuration.get();
            AnalyzePass pass =
                    new AnalyzePass(
                            Target.local(config, "analyze"),
                            config.files().dataDir(),
                            () -> wanted);
            AtomicInteger left = passesLeft;
            left.decrementAndGet();
            passes.startSoon(() -> {
                int tables = pass.run();
                if (tables > 0) {
                    LOG.atInfo()
                            .addKeyValue("tables", tables)
                            .log(
                                    "ran ANALYZE on changed tables for which autovacuum had no counters");
                } else if (wanted) {
                    left.set(0);
                }
            });
        }
    }

    /** Also notes when this server became a primary. */
    boolean isDue(Situation s) {
        if (s.server().primary()) {
            String now =
                    s.timeline() + " " + s.server().answer().orElseThrow().info().memoryStart();
            if (!now.equals(term)) {
                term = now;
                termSinceNanos = s.nowNanos();
                passesLeft = new AtomicInteger(PASSES);
            }
        }
        wanted =
                s.iHoldKey()
                        && s.server().primary()
                        && s.ongoing().isEmpty()
                        && !s.paused()
                        && s.cluster().procedure().isEmpty();
        return wanted && passesLeft.get() > 0 && s.since(termSinceNanos).compareTo(DELAY) >= 0;
    }
}
