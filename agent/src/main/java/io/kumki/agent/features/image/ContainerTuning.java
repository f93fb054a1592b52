package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.config.Tuning;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Derives server parameters from the container's limits. Every other source overrides them. */
final class ContainerTuning {

    private static final int LEAST_MEGABYTES = 64;

    private final Parameters parameters;

    private ContainerTuning(Parameters parameters) {
        this.parameters = parameters;
    }

    static void apply(Draft draft, Container container, Parameters parameters) throws IOException {
        if (!draft.flag(Variable.PG_TUNE).orElse(true)) {
            draft.ignore("PG_TUNE is false", Variable.PG_TUNE_MEMORY, Variable.PG_TUNE_CPUS);
            return;
        }
        ContainerTuning tuning = new ContainerTuning(parameters);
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
        suggest(
                Tuning.ofMemory(megabytes, number("max_connections", 100)),
                source + " (" + megabytes + " MB): ");
    }

    private void cpus(long count, String source) {
        suggest(
                Tuning.ofCpus(count, number("max_worker_processes", 8)),
                source + " (" + count + "): ");
    }

    private long number(String name, long standard) {
        return Math.max(
                1, LenientValues.integer(parameters.value(name).orElse("")).orElse(standard));
    }

    private void suggest(List<Tuning.Value> values, String source) {
        values.forEach(one ->
                parameters.suggest(one.name(), new Sourced(one.value(), source + one.reason())));
    }
}
