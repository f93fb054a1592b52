package io.kumki.agent.sim;

import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeDisk;
import io.kumki.ha.upgrade.UpgradeDisk.Stage;
import io.kumki.ha.upgrade.UpgradeJob;
import io.kumki.ha.upgrade.UpgradeValues;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An upgrade's files on one machine, which outlive agents and crashes, and the jobs that change
 * them.
 */
final class SimUpgrade {
    private final SimNode node;
    private Stage stage = Stage.CLEAN;
    private Optional<UpgradeDisk.Linked> linked = Optional.empty();
    private Optional<SimServer> source = Optional.empty();
    private Optional<SimServer> next = Optional.empty();
    private boolean hidesControlFile;
    private UpgradeDisk seen = UpgradeDisk.CLEAN;

    SimUpgrade(SimNode node) {
        this.node = node;
    }

    UpgradeDisk disk() {
        return new UpgradeDisk(stage, linked);
    }

    void look() {
        seen = disk();
    }

    UpgradeDisk seen() {
        return seen;
    }

    boolean hidesControlFile() {
        return hidesControlFile;
    }

    /** The old data, as it was when its files were linked. */
    Optional<SimServer> source() {
        return source;
    }

    JobRunner.Port<UpgradeJob> jobs(SimSteps runner) {
        return (job, s, cancellation, ended) -> {
            Map<String, String> values = new TreeMap<>();
            runner.run(
                    new ArrayDeque<>(steps(job, s, values)),
                    cancellation::cancelled,
                    ok -> {
                        node.world()
                                .trace(() ->
                                        node.name()
                                                + " "
                                                + job
                                                + (ok ? " done " : " failed ")
                                                + disk());
                        look();
                        ended.accept(
                                new JobResult(
                                        ok && (job != UpgradeJob.LINK || linked.isPresent()),
                                        job.name(),
                                        values));
                    });
        };
    }

    private List<Runnable> steps(UpgradeJob job, Situation s, Map<String, String> values) {
        return switch (job) {
            case CHECK, HOLD, STOP, FINISH -> List.of();
            case PREPARE -> List.of(() -> stage = stage == Stage.CLEAN ? Stage.SCRATCH : stage);
            case CONVERT -> List.of(this::touch, () -> convert(values));
            case LINK ->
                    s.iHoldKey()
                            ? List.of(() -> complete(s))
                            : List.of(this::touch, () -> complete(s));
            case INSTALL ->
                    List.of(
                            () -> {
                                stage = Stage.INSTALLING;
                                hidesControlFile = true;
                            },
                            this::install,
                            () -> {
                                linked = Optional.empty();
                                stage = Stage.SCRATCH;
                            });
            case KEEP -> List.of(() -> stage = Stage.KEPT);
            case DISCARD ->
                    List.of(
                            () -> {
                                stage = stage == Stage.KEPT ? Stage.TOUCHED : stage;
                                linked = Optional.empty();
                            },
                            this::clear);
            case ERASE ->
                    List.of(
                            () -> stage = Stage.ERASING,
                            () -> {
                                stopped().discard();
                                node.parts().cluster().upgrades().afterLoss(node);
                            },
                            this::clear);
        };
    }

    private SimServer stopped() {
        if (!node.server().runs(SimServer.Phase.STOPPED)) {
            node.world().violate("only stopped data is upgraded: " + node.name());
        }
        return node.server();
    }

    private void touch() {
        stage = Stage.TOUCHED;
        source = Optional.of(stopped().snapshot());
    }

    private void convert(Map<String, String> values) {
        stopped().recoverAlone(); // pg_upgrade runs the old server
        SimServer made = stopped().upgraded("8000000000" + node.world().now());
        next = Optional.of(made);
        hidesControlFile = true;
        values.putAll(
                Map.of(
                        UpgradeValues.NEW_IDENTIFIER,
                        made.systemIdentifier(),
                        UpgradeValues.NEW_CHECKPOINT,
                        new Lsn(made.checkpointAt()).toString(),
                        UpgradeValues.WAL_KEPT_UNTIL,
                        new Lsn(made.end() + made.end() % 2 * 1_000_000_000).toString()));
    }

    private void complete(Situation s) {
        ProcedureRun run = s.cluster().procedures().run().orElseThrow();
        next =
                s.cluster()
                        .leader()
                        .map(name -> node.parts().cluster().node(name.value()))
                        .flatMap(leader -> leader.upgrade().next)
                        .filter(made ->
                                made.systemIdentifier()
                                        .equals(
                                                UpgradeValues.text(
                                                        run, UpgradeValues.NEW_IDENTIFIER)));
        linked =
                next.map(made ->
                        new UpgradeDisk.Linked(
                                made.systemIdentifier(),
                                UpgradeValues.lsn(run, UpgradeValues.OLD_CHECKPOINT)));
    }

    private void install() {
        next.ifPresent(stopped()::install);
        next = Optional.empty();
        hidesControlFile = false;
    }

    private void clear() {
        stage = Stage.CLEAN;
        linked = Optional.empty();
        source = Optional.empty();
        next = Optional.empty();
        hidesControlFile = false;
    }
}
