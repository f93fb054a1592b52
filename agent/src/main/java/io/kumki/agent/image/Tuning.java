package io.kumki.agent.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.util.Optional;

/** Derives server parameters from the container's limits. Every other source overrides them. */
final class Tuning {

    private static final int LEAST_MEGABYTES = 64;

    private final Parameters parameters;

    private Tuning(Parameters parameters) {
        this.parameters = parameters;
    }

    static void apply(Draft draft, Container container, Parameters parameters) throws IOException {
        if (!draft.flag(Variable.PG_TUNE).orElse(true)) {
            draft.ignore("PG_TUNE is false", Variable.PG_TUNE_MEMORY, Variable.PG_TUNE_CPUS);
            return;
        }
        Tuning tuning = new Tuning(parameters);
        Optional<Long> limit = container.limitMegabytes();
        Optional<Integer> asked = draft.number(Variable.PG_TUNE_MEMORY, LEAST_MEGABYTES);
        if (asked.isPresent()) {
            if (limit.isPresent() && limit.get() < asked.get()) {
                draft.refuse(
                        Variable.PG_TUNE_MEMORY,
                        "is more than the container's memory limit of "
                                + limit.get()
                                + " MB; lower it, or raise the limit");
            }
            tuning.memory(asked.get(), "PG_TUNE_MEMORY");
        } else if (limit.isPresent()) {
            tuning.memory(limit.get(), "memory limit");
        } else if (draft.isTrue(Variable.PG_TUNE)) {
            container
                    .machineMegabytes()
                    .ifPresent(all -> tuning.memory(all, "the machine's memory"));
        }
        Optional<Integer> cpus = draft.number(Variable.PG_TUNE_CPUS, 1);
        if (cpus.isPresent()) {
            tuning.cpus(cpus.get(), "PG_TUNE_CPUS");
        } else {
            container.limitCpus().ifPresent(count -> tuning.cpus(count, "CPU limit"));
        }
    }

    private void memory(long megabytes, String source) {
        String from = source + " (" + megabytes + " MB): ";
        long connections = number("max_connections", 100);
        long shared = megabytes / 4;
        suggest("shared_buffers", shared + "MB", from + "25 %");
        suggest("effective_cache_size", megabytes * 3 / 4 + "MB", from + "75 %");
        suggest(
                "work_mem",
                Math.max(4, megabytes / 200 / connections) + "MB",
                from + "0.5 % divided by " + connections + " connections, at least 4 MB");
        suggest(
                "maintenance_work_mem",
                Math.clamp(megabytes / 16, 1, 2048) + "MB",
                from + "6.25 %, at most 2 GB");
        suggest(
                "wal_buffers",
                Math.clamp(shared * 3 / 100, 1, 64) + "MB",
                from + "3 % of the tuned shared_buffers, at most 64 MB");
        suggest("max_wal_size", "2GB", from + "fixed, for fewer checkpoints");
    }

    private void cpus(long count, String source) {
        String from = source + " (" + count + "): ";
        String half = Long.toString(Math.min(count / 2, 4));
        suggest(
                "max_parallel_workers",
                Long.toString(Math.min(count, number("max_worker_processes", 8))),
                from + "one for each CPU, at most max_worker_processes");
        suggest("max_parallel_workers_per_gather", half, from + "half, at most 4");
        suggest("max_parallel_maintenance_workers", half, from + "half, at most 4");
    }

    private long number(String name, long standard) {
        return Math.max(
                1, LenientValues.integer(parameters.value(name).orElse("")).orElse(standard));
    }

    private void suggest(String name, String value, String reason) {
        parameters.suggest(name, new Sourced(value, reason));
    }
}
