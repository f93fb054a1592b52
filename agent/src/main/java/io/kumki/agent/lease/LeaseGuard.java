package io.kumki.agent.lease;

import io.kumki.agent.config.LeaseGuardMode;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.Durations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@code kumki-lease-guard} running and passes it the lease's deadline (ADR 5; {@code
 * guard/lease-guard.c} describes the files). The files are on tmpfs and don't block, so each
 * deadline is written before the loop continues.
 */
public final class LeaseGuard implements Guard {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseGuard.class);

    /** The guard writes its sign of life at least once a second. */
    private static final Duration OLDEST_SIGN = Duration.ofSeconds(2);

    private static final Duration BETWEEN_STARTS = Duration.ofSeconds(1);

    /** At most this much of the lease is left for stopping the server. */
    private static final Duration LONGEST_MARGIN = Duration.ofSeconds(1);

    private final boolean required;
    private final Path program;
    private final Path directory;
    private final Path dataDir;
    private final LoopClock clock;
    private final DeadlineFile deadline;
    private final GuardLink link;
    private @Nullable Order written;
    private boolean unwritable;
    private long lastStart;
    private boolean started;
    private boolean warned;
    private boolean ending;

    /** The guard's last order. */
    private record Order(String state, long nanos) {}

    private LeaseGuard(
            boolean required,
            Path program,
            Path directory,
            Path dataDir,
            LoopClock clock,
            Supplier<InetSocketAddress> listen)
            throws IOException {
        this.required = required;
        this.program = program;
        this.directory = directory;
        this.dataDir = dataDir;
        this.clock = clock;
        this.deadline = new DeadlineFile(directory, clock);
        this.link = new GuardLink(directory, clock, listen, this::guardEnded);
    }

    /**
     * @param program the guard's executable; empty if this installation has none
     * @param runtime a directory on tmpfs
     * @param listen the REST API's address, at which the guard answers beats
     * @throws IOException if the mode is {@code required} and it can't work here: why
     */
    public static Guard of(
            LeaseGuardMode mode,
            Optional<Path> program,
            Path runtime,
            Path dataDir,
            LoopClock clock,
            Supplier<InetSocketAddress> listen)
            throws IOException {
        if (mode == LeaseGuardMode.OFF) {
            return Guard.NONE;
        }
        boolean required = mode == LeaseGuardMode.REQUIRED;
        try {
            Path executable =
                    program.filter(Files::isExecutable)
                            .orElseThrow(() ->
                                    new IOException(
                                            "no program at "
                                                    + program.map(Path::toString)
                                                            .orElse("(not installed)")));
            Path directory = RuntimeDirectory.of(runtime, dataDir);
            return new LeaseGuard(required, executable, directory, dataDir, clock, listen);
        } catch (IOException e) {
            String why = "the lease guard can't run: " + e.getMessage();
            if (required) {
                throw new IOException(
                        "lease_guard: required, and "
                                + why
                                + "; install it (make build), or set lease_guard: automatic",
                        e);
            }
            LOG.atWarn().addKeyValue("lease_guard", "automatic").log(why);
            return Guard.NONE;
        }
    }

    @Override
    public void armed(long untilNanos, Timing timing) {
        Duration tenth = timing.ttl().dividedBy(10);
        Duration margin = Durations.shorter(tenth, LONGEST_MARGIN);
        tell(new Order("armed", untilNanos - margin.toNanos()));
    }

    @Override
    public void armedAsReader(long untilNanos, Timing timing) {
        armed(untilNanos, timing);
    }

    @Override
    public void idle() {
        tell(new Order("idle", 0));
    }

    @Override
    public void end() {
        write(new Order("end", 0));
        ending = true;
        link.stop();
    }

    @Override
    public ShortLeasePort shortLease() {
        return link;
    }

    @Override
    public Optional<String> missing() {
        if (!required) {
            return Optional.empty();
        }
        if (unwritable) {
            return Optional.of("lease_guard is required, but its deadline can't be written");
        }
        return lives()
                ? Optional.empty()
                : Optional.of("lease_guard is required, and its process gives no sign of life");
    }

    private void tell(Order order) {
        if (!order.equals(written)) {
            write(order);
        }
        reportFired();
        boolean lives = lives();
        link.responds(lives);
        warned &= !lives;
        // the first start also replaces a guard of an earlier release
        if (!lives || !started && !link.isConnected()) {
            startIfDue();
        }
    }

    /** No turn may be due for seconds, and a fast failover relies on the guard meanwhile. */
    private void guardEnded() {
        if (!startIfDue()) {
            clock.schedule(BETWEEN_STARTS, this::startUnlessConnected);
        }
    }

    private void startUnlessConnected() {
        if (!link.isConnected()) {
            startIfDue();
        }
    }

    /** A guard without a deadline protects nothing. */
    private boolean startIfDue() {
        boolean due =
                written != null
                        && !ending
                        && (!started || clock.nanos() - lastStart >= BETWEEN_STARTS.toNanos());
        if (due) {
            start();
        }
        return due;
    }

    private void write(Order order) {
        try {
            deadline.write(order.state(), order.nanos());
            written = order;
            if (unwritable) {
                unwritable = false;
                LOG.atInfo()
                        .addKeyValue("file", deadline.path())
                        .log("the lease guard receives deadlines again");
            }
        } catch (IOException e) {
            // the guard keeps the deadline before: too early is safe
            written = null;
            if (!unwritable) {
                unwritable = true;
                LOG.atError()
                        .addKeyValue("file", deadline.path())
                        .addKeyValue("error", e.toString())
                        .log(
                                "the lease guard gets no new deadline, so it will stop a primary when the last one that it has read"
                                        + " is over: free space in that file system (\"df\"), or check the directory's owner and mode");
            }
        }
    }

    @Override
    public boolean leaseGuardRuns() {
        return lives();
    }

    private boolean lives() {
        try {
            String[] sign = Files.readString(directory.resolve("guard")).strip().split(" +", 2);
            return sign.length == 2
                    && clock.nanos() - Long.parseLong(sign[1]) < OLDEST_SIGN.toNanos();
        } catch (NoSuchFileException e) {
            return false;
        } catch (IOException | NumberFormatException e) {
            LOG.atWarn()
                    .addKeyValue("file", directory.resolve("guard"))
                    .addKeyValue("error", e.toString())
                    .log("the lease guard's sign of life can't be read");
            return false;
        }
    }

    /**
     * The guard detaches itself and outlives this process; a second one of a directory ends at
     * once.
     */
    private void start() {
        if (started && !warned) {
            warned = true;
            LOG.atWarn().log("the lease guard doesn't respond; starting it again");
        }
        started = true;
        lastStart = clock.nanos();
        ProcessBuilder process =
                new ProcessBuilder(
                                List.of(
                                        program.toString(),
                                        directory.toString(),
                                        dataDir.toAbsolutePath().toString()))
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        process.environment().clear();
        Thread.ofVirtual()
                .start(() -> {
                    try {
                        process.start().getOutputStream().close();
                        link.expectGuard();
                    } catch (IOException e) {
                        LOG.atError()
                                .addKeyValue("error", e.toString())
                                .log("the lease guard can't be started");
                    }
                });
    }

    private void reportFired() {
        Path fired = directory.resolve("fired");
        if (!Files.exists(fired)) {
            return;
        }
        try {
            // perhaps long ago, while no agent ran
            LOG.atError()
                    .addKeyValue("at", Files.getLastModifiedTime(fired).toInstant())
                    .log("lease guard: " + Files.readString(fired).strip());
            Files.delete(fired);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("file", fired)
                    .addKeyValue("error", e.toString())
                    .log("the lease guard's report can't be read");
        }
    }
}
