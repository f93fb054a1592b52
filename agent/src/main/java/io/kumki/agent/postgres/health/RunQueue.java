package io.kumki.agent.postgres.health;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether so many processes wait for the CPU that a working server answers too late. A
 * successor would get the same load, so that silence must cause no failover. Thread-safe.
 */
final class RunQueue {

    private static final Logger LOG = LoggerFactory.getLogger(RunQueue.class);

    private static final int LONG_PER_CORE = 50;

    /** The kernel counts the whole machine, so a small container mustn't lower the limit. */
    private static final int FEWEST_CORES = 2;

    /** The next look may itself be late by seconds. */
    private static final Duration COUNTS_FOR = Duration.ofSeconds(15);

    private final Path loadavg;
    private final int limit;
    private final LongSupplier clock;
    private volatile OptionalLong longAtNanos = OptionalLong.empty();

    RunQueue(Path loadavg, int cores, LongSupplier clock) {
        this.loadavg = loadavg;
        this.limit = LONG_PER_CORE * Math.max(FEWEST_CORES, cores);
        this.clock = clock;
    }

    /** Reads the number of runnable processes, which leaves out those that wait for a disk. */
    void look() {
        try {
            if (Integer.parseInt(Files.readString(loadavg).split("[ /]", -1)[3]) > limit) {
                longAtNanos = OptionalLong.of(clock.getAsLong());
            }
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("can't read the machine's load");
        }
    }

    /** Doesn't block. */
    boolean isLong() {
        return longAtNanos.stream()
                .anyMatch(then -> clock.getAsLong() - then < COUNTS_FOR.toNanos());
    }
}
