package io.kumki.agent.features.passwords;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.agent.features.procedure.JobThread;
import io.kumki.agent.features.procedure.Polling;
import io.kumki.agent.features.procedure.ProgressWriter;
import io.kumki.agent.node.Companion;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ProcedureStore;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.RoutinePlans;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.Situation;
import io.kumki.ha.passwords.RotationSteps;
import io.kumki.ha.passwords.RotationSteps.Job;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.Runs;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the jobs of a password rotation and writes the key, as {@link RotationSteps} decides. On the
 * loop's context.
 */
public final class PasswordRotator implements Companion {
    private static final Logger LOG = LoggerFactory.getLogger(PasswordRotator.class);
    private final Supplier<PostgresConfig> postgres;
    private final JobRunner<Job> jobs;
    private final ProcedureStore procedures;
    private final ProgressWriter writer;
    private final Polling polling;

    /** The previous agent may have left one. */
    private boolean mayHaveOffer = true;

    /**
     * @param wake schedules a turn of the loop; called on any thread
     */
    public PasswordRotator(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            ProcedureStore store,
            LoopClock clock,
            Runnable wake) {
        this.postgres = postgres;
        this.procedures = store;
        this.writer = new ProgressWriter(wake);
        this.polling = new Polling(clock, wake);
        this.jobs =
                new JobRunner<>(
                        (job, s, _, ended) -> {
                            NodeConfig local = node.get();
                            RotationJobs work = new RotationJobs(postgres.get());
                            JobThread.start(
                                    ProcedureKind.PASSWORD_ROTATION.title(),
                                    job,
                                    () -> perform(job, s, local, work),
                                    ended);
                        },
                        wake);
    }

    private static JobResult perform(Job job, Situation s, NodeConfig node, RotationJobs work)
            throws IOException, SQLException {
        ProcedureRun run = s.cluster().procedures().run().orElseThrow();
        Optional<SharedSuperuser> shared =
                node.citus()
                        .filter(_ -> work.config().superuser().pair().isPresent())
                        .map(citus -> new SharedSuperuser(citus, work.config()));
        if (shared.isPresent() && run.value(RoutinePlans.ALL_GROUPS).isEmpty()) {
            return JobResult.failed(
                    "all Citus groups share the superuser's password. Run kumkictl passwords rotate --all-groups, or remove its next_password");
        }
        if (job == Job.SET) {
            if (shared.isPresent() && work.otherRoles(run).isEmpty()) {
                shared.get().set();
            }
            return work.set(run);
        }
        if (shared.isPresent() && s.iHoldKey()) {
            Optional<JobResult> obstacle = shared.get().obstacle();
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
        }
        return s.iHoldKey()
                ? work.offer()
                : Following.leader(s.self(), s.cluster())
                        .map(leader -> work.compare(run, leader))
                        .orElse(JobResult.failed("the leader has published no address. Try again"));
    }

    @Override
    public void afterTurn(Situation s) {
        if (jobs.observe(s) && !s.etcdSilent()) {
            Runs.open(s, ProcedureKind.PASSWORD_ROTATION)
                    .ifPresentOrElse(run -> takePart(s, run), this::cleanUp);
        }
    }

    private void takePart(Situation s, ProcedureRun run) {
        mayHaveOffer = true;
        boolean adopted =
                postgres.get().rotatingRoles().stream()
                        .allMatch(role -> role.has(PasswordPair.InForce.NEXT));
        RotationSteps steps = new RotationSteps(s, run, jobs.facts(), adopted);
        steps.next()
                .ifPresentOrElse(
                        next ->
                                writer.write(() ->
                                        procedures.putProcedure(
                                                s.cluster().procedures().with(next),
                                                Optional.empty())),
                        () ->
                                steps.job()
                                        .ifPresent(job ->
                                                jobs.start(
                                                        new JobFacts.Task<>(job, run.number()),
                                                        s)));
        polling.afterTurn(s, run, jobs.facts());
    }

    private void cleanUp() {
        if (!mayHaveOffer || jobs.facts().running().isPresent()) {
            return;
        }
        mayHaveOffer = false;
        RotationJobs work = new RotationJobs(postgres.get());
        Thread.ofVirtual()
                .start(() -> {
                    try {
                        work.removeOffer();
                    } catch (IOException e) {
                        LOG.atDebug()
                                .addKeyValue("error", e.toString())
                                .log("can't remove the file of a password rotation");
                    }
                });
    }
}
