package io.kumki.agent.sim;

import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;

/**
 * A new base backup in the steps of {@code CopyBeside}. The agent, its machine or the source may
 * crash after each.
 *
 * <ol>
 *   <li>Without room for both: read the source once, mark the directory, remove the old data.
 *   <li>Copy, and record that the copy is complete.
 *   <li>Set the old data aside.
 *   <li>Install the copy. The next agent finishes an installation that was recorded.
 * </ol>
 */
final class Replacement {
    private final SimNode node;
    private final SimNode.Agent agent;
    private final SimServer source;
    private final Chance chance;
    private final BooleanSupplier canCopy;
    private final Promise<OperationResult> result = Promise.promise();

    /**
     * @param canCopy whether the source still delivers, and the copy is still wanted
     */
    Replacement(
            SimNode node,
            SimNode.Agent agent,
            SimServer source,
            Chance chance,
            BooleanSupplier canCopy) {
        this.node = node;
        this.agent = agent;
        this.source = source;
        this.chance = chance;
        this.canCopy = canCopy;
    }

    Future<OperationResult> beside() {
        if (!node.server().initialized()) {
            node.server().mark(UnfinishedWork.CLONE);
        }
        copy();
        return result.future();
    }

    /**
     * @param decidedAt when the rules allowed the removal
     */
    Future<OperationResult> afterRemoval(long decidedAt) {
        read(
                "marks its directory",
                () -> {
                    LastCopies.beforeRemoval(node.parts().cluster(), node, decidedAt);
                    node.server().mark(UnfinishedWork.CLONE);
                    step("has removed its data", 300, this::copy);
                });
        return result.future();
    }

    private void copy() {
        read(
                "has a complete copy",
                () -> {
                    node.server().stage(source);
                    step("sets its old data aside", 20, this::swap);
                });
    }

    private void swap() {
        node.server().mark(UnfinishedWork.CLONE);
        step(
                "installs the copy",
                20,
                () -> {
                    node.server().installStaged();
                    step(
                            "removes what is left",
                            300,
                            () ->
                                    result.complete(
                                            new OperationResult.Done("copied " + source.name())));
                });
    }

    private void read(String outcome, Runnable next) {
        node.world()
                .after(
                        chance.millis(500, 3_000),
                        agent,
                        () -> {
                            if (canCopy.getAsBoolean()) {
                                perform(outcome, next);
                            } else {
                                result.complete(
                                        new OperationResult.Failed("the copy was interrupted"));
                            }
                        });
    }

    private void step(String name, long mostMillis, Runnable work) {
        node.world().after(chance.millis(1, mostMillis), agent, () -> perform(name, work));
    }

    private void perform(String name, Runnable work) {
        node.world().trace(() -> node.name() + " " + name);
        work.run();
        if (node.parts().cluster().mishaps().interruptsStep(chance)) {
            node.world().after(0, this::crash);
        }
    }

    private void crash() {
        SimNode victim = chance.happens(0.25) ? source.node() : node;
        if (victim == node && chance.happens(0.5)) {
            node.killAgent();
            node.world().after(chance.millis(500, 5_000), node::startAgent);
        } else {
            victim.crash();
            node.world().after(chance.millis(2_000, 15_000), victim::boot);
        }
    }
}
