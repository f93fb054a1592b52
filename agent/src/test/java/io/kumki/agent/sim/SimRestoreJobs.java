package io.kumki.agent.sim;

import io.kumki.agent.features.backup.restore.RestoreJobs;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.restore.RestoreFacts;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The jobs of a restore on a {@link SimShelf}. */
final class SimRestoreJobs implements RestoreJobs {

    private final SimNode node;
    private final SimNode.Agent agent;
    private final Chance chance;
    private final Cluster cluster;
    private final SimShelf shelf;

    SimRestoreJobs(SimNode node, SimNode.Agent agent, Chance chance) {
        this.node = node;
        this.agent = agent;
        this.chance = chance;
        this.cluster = node.parts().cluster();
        this.shelf = node.shelf();
    }

    @Override
    public Optional<Disk> disk() {
        return shelf.seen();
    }

    @Override
    public void start(
            Job job,
            Situation s,
            Cancellation cancellation,
            Consumer<String> progress,
            Consumer<JobResult> ended) {
        RestoreState key = s.cluster().restore();
        Deque<Runnable> steps = new ArrayDeque<>();
        boolean possible =
                switch (job) {
                    case CHECK -> check(key);
                    case PREPARE ->
                            check(key) && prepare(key.request().orElseThrow(), progress, steps);
                    case INSTALL -> install(key.current().orElseThrow(), steps);
                    case FOLLOW -> follow(key.current().orElseThrow(), steps);
                    case MARK ->
                            steps.add(() ->
                                    node.server()
                                            .markGeneration(key.current().orElseThrow().number()));
                    case DISCARD -> steps.add(() -> shelf.delete(Disk.PREPARED));
                    case DELETE -> steps.add(() -> shelf.delete(Disk.KEPT));
                };
        // a rename can't be cancelled
        new SimSteps(node, agent, chance)
                .run(
                        steps,
                        () -> !possible || job == Job.PREPARE && cancellation.cancelled(),
                        ok -> {
                            node.world()
                                    .trace(() ->
                                            node.name()
                                                    + " "
                                                    + job
                                                    + (ok ? " done " : " failed ")
                                                    + shelf.names());
                            shelf.look();
                            ended.accept(
                                    ok ? JobResult.done("") : JobResult.failed(job + " failed"));
                        });
    }

    private boolean check(RestoreState key) {
        Request request = key.request().orElseThrow();
        boolean provides = request.member().value().equals(node.name());
        if (!request.undoes()) {
            return !disk().orElseThrow().keepsAny() && (!provides || node.server().writable());
        }
        long origin = key.current().orElseThrow().origin().number();
        Optional<SimServer> data =
                isLive(origin) ? Optional.of(node.server()) : shelf.get(Disk.KEPT + origin);
        return !provides || data.filter(kept -> !kept.backupLabel()).isPresent();
    }

    private boolean prepare(Request request, Consumer<String> progress, Deque<Runnable> steps) {
        if (!request.undoes()) {
            SimServer backup = node.server().snapshot();
            steps.add(() -> {
                shelf.delete(Disk.PREPARED);
                backup.moveTo(shelf.create(Disk.PREPARED));
                progress.accept("replaying WAL");
            });
            steps.add(() -> promote(Disk.PREPARED, chance.between(0, 20_000), request.number()));
        }
        return true;
    }

    /** The new timeline follows those in the archive and in the data directory. */
    private void promote(String name, long bytesBack, long generation) {
        SimServer data = shelf.get(name).orElseThrow();
        int taken = Math.max(data.branch().timeline(), node.server().branch().timeline());
        data.promotePrivately(data.end() - bytesBack, cluster.archive().freeAfter(taken));
        data.markGeneration(generation);
    }

    private boolean install(Generation current, Deque<Runnable> steps) {
        long origin = current.origin().number();
        if (current.undoes() && isLive(origin) && has(Disk.PREPARED, current.number() - 1)) {
            cluster.restores().leftInPlace(current);
            return steps.add(() -> node.server().markGeneration(current.number()));
        }
        String name = current.undoes() ? Disk.KEPT + origin : Disk.PREPARED;
        if (!has(name, current.number())) {
            if (!current.undoes() || !shelve(origin, steps)) {
                return false;
            }
            steps.add(() -> promote(name, 0, current.number()));
        }
        return exchange(name, steps);
    }

    private boolean follow(Generation current, Deque<Runnable> steps) {
        long origin = current.origin().number();
        if (RestoreFacts.reusesKept(current) && shelve(origin, steps)) {
            steps.add(() ->
                    shelf.get(Disk.KEPT + origin).orElseThrow().markGeneration(current.number()));
            return exchange(Disk.KEPT + origin, steps);
        }
        return setAside(steps);
    }

    /** Whether the shelf has the data from before the restore, after the steps that this adds. */
    private boolean shelve(long origin, Deque<Runnable> steps) {
        return isLive(origin) ? setAside(steps) : shelf.get(Disk.KEPT + origin).isPresent();
    }

    private boolean setAside(Deque<Runnable> steps) {
        return steps.addAll(List.of(shelf::vacate, shelf::createEmptyDataDirectory));
    }

    private boolean exchange(String name, Deque<Runnable> steps) {
        return steps.addAll(List.of(shelf::vacate, () -> shelf.install(name)));
    }

    private boolean isLive(long generation) {
        return node.server().initialized() && node.server().generation() == generation;
    }

    private boolean has(String name, long generation) {
        return shelf.get(name).filter(data -> data.generation() == generation).isPresent();
    }
}
