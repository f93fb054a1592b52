package io.kumki.agent.features.upgrade;

import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.agent.features.procedure.ProgressWriter;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.node.ProcedureDriver;
import io.kumki.dcs.ProcedureStore;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeDisk;
import io.kumki.ha.upgrade.UpgradeFacts;
import io.kumki.ha.upgrade.UpgradeJob;
import io.kumki.ha.upgrade.UpgradeRules;
import io.kumki.ha.upgrade.UpgradeSteps;
import io.kumki.ha.upgrade.UpgradeTasks;
import java.util.function.Supplier;

/**
 * A member's part in a major upgrade. It runs the jobs, holds the clients and writes the key, as
 * {@code ha.upgrade} decides. On the loop's context.
 */
public final class Upgrader implements ProcedureDriver {
    private static final String HOLD = "upgrade";
    private final Supplier<UpgradeDisk> disk;
    private final JobRunner<UpgradeJob> jobs;
    private final ProcedureStore procedures;
    private final ProgressWriter writer;
    private final ClientHold clients;
    private boolean barredStart;

    /** The previous agent may have left a hold. */
    private boolean mayHold = true;

    /**
     * @param disk as of the last observation of the server, or the end of the last job
     * @param wake schedules a turn of the loop; called on any thread
     */
    public Upgrader(
            Supplier<UpgradeDisk> disk,
            JobRunner.Port<UpgradeJob> port,
            ProcedureStore store,
            ClientHold clients,
            Runnable wake) {
        this.disk = disk;
        this.clients = clients;
        this.procedures = store;
        this.writer = new ProgressWriter(wake);
        this.jobs =
                new JobRunner<>(
                        (job, s, cancellation, ended) -> {
                            if (job == UpgradeJob.HOLD) {
                                clients.keepHeld(HOLD)
                                        .onComplete(_ -> ended.accept(JobResult.done("")));
                            } else {
                                port.start(job, s, cancellation, ended);
                            }
                        },
                        wake);
    }

    @Override
    public Procedure now() {
        return new UpgradeRules(facts());
    }

    private UpgradeFacts facts() {
        return new UpgradeFacts(disk.get(), jobs.facts(), barredStart);
    }

    @Override
    public void afterTurn(Situation s) {
        if (!s.etcdSilent()) {
            hold(s);
        }
        if (!jobs.observe(s)) {
            return;
        }
        UpgradeFacts facts = facts();
        UpgradeSteps.next(s, facts)
                .ifPresent(next ->
                        writer.write(() -> procedures.putProcedure(next.state(), next.change())));
        if (facts.jobs().running().isEmpty()) {
            barredStart = facts.disk().barsStart();
            UpgradeTasks.next(s, facts).ifPresent(task -> jobs.start(task, s));
        } else if (UpgradeTasks.cancels(s, facts.jobs().running().get())) {
            jobs.cancel();
        }
    }

    private void hold(Situation s) {
        boolean holds =
                s.cluster()
                        .procedures()
                        .of(ProcedureKind.UPGRADE)
                        .filter(UpgradeTasks::holdsClients)
                        .isPresent();
        if (holds) {
            clients.keepHeld(HOLD);
        } else if (mayHold) {
            clients.release(HOLD);
        }
        mayHold = holds;
    }
}
