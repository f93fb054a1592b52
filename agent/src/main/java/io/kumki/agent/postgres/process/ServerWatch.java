package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.ProcessExit;
import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.common.background.PeriodicWork;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices at once that the postmaster has ended, and within a tenth of a second that it accepts
 * connections. Where {@link ProcessExit} isn't available, the end is noticed within that time too.
 */
public final class ServerWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);

    private static final long STEP_MILLIS = 100;

    private final ServerProcess process;
    private final Exits exits;
    private final AtomicReference<Runnable> listener = new AtomicReference<>(() -> {});
    private final Thread thread;

    // on the thread
    private Optional<ProcessIdentity> before = Optional.empty();
    private boolean accepted;

    /** Asks the kernel to report the exit of a process. */
    @FunctionalInterface
    interface Exits {
        ProcessExit of(long pid) throws SystemCallException;
    }

    public ServerWatch(ServerProcess process) {
        this(process, ProcessExit::of);
    }

    ServerWatch(ServerProcess process, Exits exits) {
        this.process = process;
        this.exits = exits;
        this.thread = Thread.ofPlatform().daemon().name("postmaster-watch").unstarted(this::run);
    }

    public void listen(Runnable toBeTold) {
        listener.set(toBeTold);
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    private void run() {
        before = process.postmaster();
        accepted = process.accepting();
        PeriodicWork.repeatHere(
                LOG,
                "the watch on the server failed, so its end may be noticed late",
                Duration.ofMillis(STEP_MILLIS),
                this::awaitChange);
    }

    private void awaitChange() throws InterruptedException {
        if (accepted && before.isPresent()) {
            awaitEnd(before.get());
        } else {
            Thread.sleep(STEP_MILLIS);
        }
        Optional<ProcessIdentity> now = process.postmaster();
        boolean accepts = now.isPresent() && process.accepting();
        boolean ended = before.isPresent() && !now.equals(before);
        if (ended || (accepts && !accepted)) {
            listener.get().run();
        }
        before = now;
        accepted = accepts;
    }

    private void awaitEnd(ProcessIdentity postmaster) throws InterruptedException {
        try (ProcessExit exit = exits.of(postmaster.pid())) {
            // checked after the descriptor is open, because the ID may have been reused
            if (postmaster.alive()) {
                exit.await();
            }
        } catch (SystemCallException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("the kernel can't report the postmaster's exit; polling instead");
        }
        while (postmaster.alive()) {
            Thread.sleep(STEP_MILLIS);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
