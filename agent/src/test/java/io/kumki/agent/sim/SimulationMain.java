package io.kumki.agent.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * {@code --seeds N --from N} runs many seeds, {@code --seed N} one with its trace, {@code --digest
 * N} prints a {@link Digest} of N seeds; {@code --mode M} chooses a comma-separated list of {@link
 * Simulation.Mode}, or {@code all}. Exits with 1 when one fails, and prints the command that
 * replays it.
 */
public final class SimulationMain {

    /**
     * The modes take turns after this many seeds, so an interrupted run has covered all of them.
     */
    private static final long BATCH = 500;

    private SimulationMain() {}

    public static void main(String[] args) throws InterruptedException, ExecutionException {
        long seeds = 2_000;
        long from = 1;
        Long single = null;
        long digested = 0;
        List<Simulation.Mode> modes = List.of(Simulation.Mode.PLAIN);
        for (int i = 0; i < args.length; i += 2) {
            if (i + 1 < args.length && args[i].equals("--mode")) {
                modes =
                        args[i + 1].equalsIgnoreCase("all")
                                ? List.of(Simulation.Mode.values())
                                : Arrays.stream(args[i + 1].split(",", -1))
                                        .map(SimulationMain::mode)
                                        .toList();
                continue;
            }
            if (i + 1 >= args.length || !args[i + 1].matches("-?[0-9]{1,18}")) {
                usage("\"" + args[i] + "\" needs a number");
            }
            long value = Long.parseLong(args[i + 1]);
            switch (args[i]) {
                case "--seeds" -> seeds = value;
                case "--from" -> from = value;
                case "--digest" -> digested = value;
                case "--seed" -> single = value;
                default -> usage("unknown option \"" + args[i] + "\"");
            }
        }
        if (digested > 0) {
            for (Simulation.Mode mode : modes) {
                System.out.println(
                        Digest.of(from, digested, mode)
                                + " "
                                + mode.name().toLowerCase(Locale.ROOT));
            }
            return;
        }
        if (single != null && modes.size() > 1) {
            usage("--seed needs a single mode");
        }
        System.exit(single == null ? many(from, seeds, modes) : one(single, modes.getFirst()));
    }

    private static Simulation.Mode mode(String name) {
        for (Simulation.Mode mode : Simulation.Mode.values()) {
            if (mode.name().equalsIgnoreCase(name)) {
                return mode;
            }
        }
        usage("\"" + name + "\" isn't a mode");
        throw new IllegalStateException();
    }

    private static void usage(String problem) {
        System.err.println(
                problem
                        + "; known are --seeds N, --from N, --seed N, --digest N, --mode all or a comma-separated list of "
                        + Arrays.toString(Simulation.Mode.values()).toLowerCase(Locale.ROOT));
        System.exit(2);
    }

    private static int one(long seed, Simulation.Mode mode) {
        Simulation.Result result = Simulation.run(seed, true, mode);
        result.trace().forEach(System.out::println);
        report(result, mode);
        return result.violation().isPresent() ? 1 : 0;
    }

    private static int many(long from, long seeds, List<Simulation.Mode> modes)
            throws InterruptedException, ExecutionException {
        long begun = System.nanoTime();
        int failures = 0;
        for (long done = 0; done < seeds; done += BATCH) {
            long batch = Math.min(BATCH, seeds - done);
            for (Simulation.Mode mode : modes) {
                List<Simulation.Result> failed = runAll(from + done, batch, mode);
                failed.forEach(result -> report(result, mode));
                failures += failed.size();
            }
            System.out.printf(
                    "%d seeds from %d%s: %d failed, %.1f s%n",
                    done + batch,
                    from,
                    modes.size() > 1 ? " in each mode" : "",
                    failures,
                    (System.nanoTime() - begun) / 1e9);
        }
        return failures == 0 ? 0 : 1;
    }

    /** The failed ones, in order; on as many threads as there are processors. */
    static List<Simulation.Result> runAll(long from, long seeds, Simulation.Mode mode)
            throws InterruptedException, ExecutionException {
        int threads = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors()));
        List<Simulation.Result> failed = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            List<Future<Simulation.Result>> running = new ArrayList<>();
            for (long seed = from; seed < from + seeds; seed++) {
                long which = seed;
                running.add(pool.submit(() -> Simulation.run(which, false, mode)));
            }
            for (Future<Simulation.Result> result : running) {
                if (result.get().violation().isPresent()) {
                    failed.add(result.get());
                }
            }
        }
        return failed;
    }

    static String replay(Simulation.Result result, Simulation.Mode mode) {
        String which =
                mode == Simulation.Mode.PLAIN
                        ? ""
                        : " MODE=" + mode.name().toLowerCase(Locale.ROOT);
        return "make sim SEED=" + result.seed() + which;
    }

    private static void report(Simulation.Result result, Simulation.Mode mode) {
        System.out.printf(
                "seed %d: %s; %d events in %.0f virtual seconds, %s%s%n",
                result.seed(),
                result.violation().orElse("all held"),
                result.events(),
                result.virtualSeconds(),
                result.summary(),
                result.violation().isPresent() ? "\n    replay: " + replay(result, mode) : "");
    }
}
