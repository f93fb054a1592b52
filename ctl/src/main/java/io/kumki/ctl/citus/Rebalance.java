package io.kumki.ctl.citus;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.dcs.cluster.Amounts;
import java.time.Duration;
import java.util.Optional;

/** A background job of Citus that moves shards. It continues if kumkictl ends. */
record Rebalance(long job) {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final String RUNNING =
            """
            SELECT job_id FROM pg_dist_background_job
            WHERE job_type = 'rebalance' AND state IN ('scheduled', 'running', 'cancelling', 'failing')
            """;

    private static final String PROGRESS =
            """
            SELECT state, count(*) FILTER (WHERE status = 'done'), count(task_id),
                   coalesce(max(message) FILTER (WHERE status <> 'done' AND retry_count > 0), '')
            FROM pg_dist_background_job LEFT JOIN pg_dist_background_task USING (job_id)
            WHERE job_id = ? GROUP BY state
            """;

    private record State(String name, long done, long total, String error) {}

    static Optional<Rebalance> running(Coordinator coordinator) {
        return supported(coordinator)
                ? coordinator.call(RUNNING).map(Rebalance::of)
                : Optional.empty();
    }

    static boolean supported(Coordinator coordinator) {
        return coordinator.call("SELECT to_regproc('citus_rebalance_start')").isPresent();
    }

    /** Empty if there is nothing to move. */
    static Optional<Rebalance> start(
            Coordinator coordinator, boolean drainOnly, ShardMoves.TransferMode mode) {
        return coordinator
                .call(
                        "SELECT citus_rebalance_start(drain_only => ?, shard_transfer_mode => ?::text::citus.shard_transfer_mode)",
                        drainOnly,
                        mode.name())
                .map(Rebalance::of);
    }

    private static Rebalance of(String job) {
        return new Rebalance(Long.parseLong(job));
    }

    /** Prints each step, and returns when all are done. */
    void follow(Formation formation, Coordinator coordinator) {
        formation.print(
                "Citus moves shards in job "
                        + job
                        + ". It continues after Ctrl-C; SELECT citus_rebalance_stop() ends it.");
        Console console = formation.session().console();
        try (Progress _ = console.progress("Moving shards")) {
            State before = new State("", -1, 0, "");
            while (true) {
                State now = state(coordinator);
                if (now.done() != before.done()) {
                    formation.print(
                            now.done() + " of " + Amounts.count(now.total(), "step") + " done");
                }
                if (now.name().equals("finished")) {
                    return;
                }
                if (now.name().equals("failed") || now.name().equals("cancelled")) {
                    throw new CtlException(
                            ("job "
                                            + job
                                            + " ended as "
                                            + now.name()
                                            + ". Run the command again to move the rest. "
                                            + now.error())
                                    .strip());
                }
                if (!now.error().isEmpty() && !now.error().equals(before.error())) {
                    console.printError(
                            "Warning: a step failed, and Citus will retry it: " + now.error());
                }
                before = now;
                formation.session().sleep(INTERVAL);
            }
        }
    }

    private State state(Coordinator coordinator) {
        try {
            return coordinator
                    .rows(
                            row ->
                                    new State(
                                            row.getString(1),
                                            row.getLong(2),
                                            row.getLong(3),
                                            row.getString(4).strip()),
                            PROGRESS,
                            job)
                    .stream()
                    .findFirst()
                    .orElseThrow(() -> new CtlException("the job is gone"));
        } catch (CtlException e) {
            throw new CtlException(
                    "lost track of job "
                            + job
                            + ". Run the command again to follow it ("
                            + e.getMessage()
                            + ")",
                    e);
        }
    }
}
