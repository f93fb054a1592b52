package io.kumki.config;

import java.util.List;

/** Derives server parameters from the size of a machine or a container. */
public final class Tuning {

    /** The name of a parameter, its value, and the rule that gave it. */
    public record Value(String name, String value, String reason) {}

    private Tuning() {}

    /**
     * @param connections the server's {@code max_connections}, at least 1
     */
    public static List<Value> ofMemory(long megabytes, long connections) {
        long shared = megabytes / 4;
        return List.of(
                new Value("shared_buffers", shared + "MB", "25 %"),
                new Value("effective_cache_size", megabytes * 3 / 4 + "MB", "75 %"),
                new Value(
                        "work_mem",
                        Math.max(4, megabytes / 200 / connections) + "MB",
                        "0.5 % divided by " + connections + " connections, at least 4 MB"),
                new Value(
                        "maintenance_work_mem",
                        Math.clamp(megabytes / 16, 1, 2048) + "MB",
                        "6.25 %, at most 2 GB"),
                new Value(
                        "wal_buffers",
                        Math.clamp(shared * 3 / 100, 1, 64) + "MB",
                        "3 % of the tuned shared_buffers, at most 64 MB"),
                new Value("max_wal_size", "2GB", "fixed, for fewer checkpoints"));
    }

    /**
     * @param workers the server's {@code max_worker_processes}
     */
    public static List<Value> ofCpus(long count, long workers) {
        String half = Long.toString(Math.min(count / 2, 4));
        return List.of(
                new Value(
                        "max_parallel_workers",
                        Long.toString(Math.min(count, workers)),
                        "one for each CPU, at most max_worker_processes"),
                new Value("max_parallel_workers_per_gather", half, "half, at most 4"),
                new Value("max_parallel_maintenance_workers", half, "half, at most 4"));
    }
}
