package io.kumki.agent.sim;

import io.kumki.common.logging.LogFields;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Sees the defects that the loop survives and reports in its log: in a simulation each of them is a
 * violation. Other log output of the loop is silent meanwhile.
 */
final class DefectWatch implements AutoCloseable {

    /** Kept, so that the logger isn't collected together with its settings. */
    private static final Logger LOOP = Logger.getLogger("io.kumki.agent");

    private static final ThreadLocal<@Nullable Watched> CURRENT = new ThreadLocal<>();

    private record Watched(SimWorld world, Simulation.Mode mode) {}

    private static int open;
    private static @Nullable Level levelBefore;

    private static final Handler HANDLER =
            new Handler() {
                @Override
                public void publish(LogRecord entry) {
                    Watched watched = CURRENT.get();
                    if (watched != null
                            && entry.getLevel().equals(Level.SEVERE)
                            && !asksForAPerson(entry, watched.mode)) {
                        watched.world.violate(
                                "a defect: "
                                        + LogFields.text(entry)
                                        + (entry.getThrown() == null
                                                ? ""
                                                : " " + SimWorld.describe(entry.getThrown())));
                    }
                }

                @Override
                public void flush() {}

                @Override
                public void close() {}
            };

    /** A full disk, a lost machine, or what an operator began, is no defect: loud all the same. */
    private static boolean asksForAPerson(LogRecord entry, Simulation.Mode mode) {
        String message = LogFields.text(entry);
        return entry.getLoggerName().endsWith(".DecisionLog")
                || mode == Simulation.Mode.NAMESAKE
                        && message.contains("two nodes have the same name")
                || (mode == Simulation.Mode.PAUSED
                                || mode == Simulation.Mode.UNFENCED
                                || mode == Simulation.Mode.FAST
                                || mode == Simulation.Mode.FAST_QUORUM
                                || mode == Simulation.Mode.LOST_ARCHIVE
                                || mode == Simulation.Mode.SICK
                                || mode == Simulation.Mode.BUSY
                                || mode == Simulation.Mode.SITES
                                || mode == Simulation.Mode.SITES_QUORUM)
                        && message.contains("more than one primary takes writes");
    }

    private DefectWatch() {}

    static DefectWatch of(SimWorld world, Simulation.Mode mode) {
        CURRENT.set(new Watched(world, mode));
        synchronized (LOOP) {
            if (open++ == 0) {
                levelBefore = LOOP.getLevel();
                LOOP.setLevel(Level.SEVERE);
                LOOP.setUseParentHandlers(false);
                LOOP.addHandler(HANDLER);
            }
        }
        return new DefectWatch();
    }

    @Override
    public void close() {
        CURRENT.remove();
        synchronized (LOOP) {
            if (--open == 0) {
                LOOP.removeHandler(HANDLER);
                LOOP.setUseParentHandlers(true);
                LOOP.setLevel(levelBefore);
            }
        }
    }
}
