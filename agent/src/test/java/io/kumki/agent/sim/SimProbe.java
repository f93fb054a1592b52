package io.kumki.agent.sim;

import io.kumki.agent.peers.Peers.Pulse;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Finds a machine silent when neither its agent nor its server could accept a connection for a
 * while.
 */
final class SimProbe {

    private static final Duration STEP = Duration.ofMillis(500);
    private static final int MISSES = 4;

    private final SimNode node;
    private final SimNode other;
    private final SimClock clock;
    private final Consumer<Pulse> listener;
    private int misses;
    private boolean ended;

    SimProbe(SimNode node, SimNode other, SimClock clock, Consumer<Pulse> listener) {
        this.node = node;
        this.other = other;
        this.clock = clock;
        this.listener = listener;
    }

    Runnable start() {
        clock.schedule(STEP, this::look);
        return () -> ended = true;
    }

    private void look() {
        if (ended) {
            return;
        }
        boolean accepts =
                node.parts().network().openBothWays(node.name(), other.name())
                        && !other.machine().frozen()
                        && (other.loop() != null || other.server().runs(SimServer.Phase.RUNNING));
        misses = accepts ? 0 : misses + 1;
        listener.accept(misses < MISSES ? Pulse.ANSWERS : Pulse.SILENT);
        clock.schedule(STEP, this::look);
    }
}
