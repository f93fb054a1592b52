package io.kumki.agent.postgres.programs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Asks running work to stop, and counts its progress. Thread-safe; a hook registered after the
 * cancel runs at once.
 */
public final class Cancellation {

    private final List<Runnable> hooks = new ArrayList<>();
    private final Supplier<Optional<String>> lost;
    private boolean cancelled;
    private long steps;

    public Cancellation() {
        this(Optional::empty);
    }

    /**
     * @param lost why the work's precondition no longer holds; empty while it does. Called on any
     *     thread
     */
    public Cancellation(Supplier<Optional<String>> lost) {
        this.lost = lost;
    }

    /** Why an irreversible step must not run. Call it right before such a step. */
    public Optional<String> lostGround() {
        return lost.get();
    }

    public synchronized boolean cancelled() {
        return cancelled;
    }

    /** The work calls it after each small step, so that long work isn't taken for stuck. */
    public synchronized void progressed() {
        steps++;
    }

    public synchronized long progress() {
        return steps;
    }

    /** Removes a hook when its step has ended, so that long work doesn't collect them. */
    @FunctionalInterface
    public interface Hook extends AutoCloseable {
        @Override
        void close();
    }

    /** Registers what ends the current step, such as terminating its process. */
    public Hook onCancel(Runnable hook) {
        synchronized (this) {
            if (!cancelled) {
                hooks.add(hook);
                return () -> remove(hook);
            }
        }
        hook.run();
        return () -> {};
    }

    private synchronized void remove(Runnable hook) {
        hooks.remove(hook);
    }

    public void cancel() {
        List<Runnable> toRun;
        synchronized (this) {
            if (cancelled) {
                return;
            }
            cancelled = true;
            toRun = List.copyOf(hooks);
            hooks.clear();
        }
        toRun.forEach(Runnable::run);
    }
}
