package io.kumki.agent.sim;

import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the steps of a simulated job. Each can fail, and the agent or its machine can die after it.
 */
record SimSteps(SimNode node, SimNode.Agent agent, Chance chance) {
    void run(Deque<Runnable> steps, BooleanSupplier refused, Consumer<Boolean> ended) {
        Cluster cluster = node.parts().cluster();
        node.world()
                .after(
                        cluster.mishaps().takes(chance, 5, 400),
                        agent,
                        () -> {
                            boolean fails =
                                    refused.getAsBoolean() || cluster.mishaps().fails(chance);
                            if (fails || steps.isEmpty()) {
                                ended.accept(!fails);
                                return;
                            }
                            steps.removeFirst().run();
                            if (!cluster.scenario().isOrdinaryDay()
                                    && cluster.mishaps().interruptsStep(chance)) {
                                die();
                            } else {
                                run(steps, refused, ended);
                            }
                        });
    }

    private void die() {
        if (chance.happens(0.5)) {
            node.killAgent();
            node.world().after(chance.millis(200, 15_000), node::startAgent);
        } else {
            node.crash();
            node.world().after(chance.millis(1_000, 15_000), node::boot);
        }
    }
}
