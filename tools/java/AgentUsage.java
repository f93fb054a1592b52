import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What a node's agent uses of the machine, read from /proc. */
record AgentUsage(LocalCluster.Node node) {

    /** A field of smaps_rollup, such as {@code Pss}. */
    double megabytes(String field) throws IOException {
        for (String line : Files.readAllLines(proc("smaps_rollup"))) {
            if (line.startsWith(field + ":")) {
                return Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024.0;
            }
        }
        throw new IOException(proc("smaps_rollup") + " has no field " + field);
    }

    /** After a full collection. */
    double liveHeapMegabytes(LocalCluster cluster) throws IOException, InterruptedException {
        Path log = cluster.home.resolve("heap.log");
        List<String> command =
                List.of(
                        System.getProperty("java.home") + "/bin/jcmd",
                        Long.toString(node.agent().get().pid()),
                        "GC.class_histogram");
        if (cluster.run(log, command).waitFor() != 0) {
            throw new IOException("jcmd failed; see " + log);
        }
        String total = Files.readAllLines(log).getLast();
        return Double.parseDouble(total.substring(total.lastIndexOf(' ') + 1)) / (1 << 20);
    }

    long threads() throws IOException {
        try (var tasks = Files.list(proc("task"))) {
            return tasks.count();
        }
    }

    double cpuSeconds() throws IOException {
        return cpuSeconds(proc("stat"), 11);
    }

    /** Of the agent and its lease guard. Patroni has no guard. */
    double cpuSecondsWithGuard() throws IOException {
        double seconds = cpuSeconds();
        for (ProcessHandle guard : ProcessHandle.allProcesses().filter(this::isGuard).toList()) {
            seconds += cpuSeconds(Path.of("/proc/" + guard.pid() + "/stat"), 11);
        }
        return seconds;
    }

    private boolean isGuard(ProcessHandle process) {
        return process.info()
                .commandLine()
                .filter(line ->
                        line.contains("kumki-lease-guard ") && line.contains(" " + node.data()))
                .isPresent();
    }

    /** Of the programs that this JVM has started, and that have ended. */
    static double cpuSecondsOfChildren() throws IOException {
        return cpuSeconds(Path.of("/proc/self/stat"), 13);
    }

    private static double cpuSeconds(Path file, int userField) throws IOException {
        String stat = Files.readString(file);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[userField]) + Long.parseLong(fields[userField + 1])) / 100.0;
    }

    private Path proc(String file) {
        return Path.of("/proc/" + node.agent().get().pid() + "/" + file);
    }
}
