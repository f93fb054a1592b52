package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * pgbench through poolers, until {@link #finish}. Each transaction adds a row to the table {@code
 * pooled}.
 */
public final class Pgbench implements AutoCloseable {

    private static final int RATE_PER_CLIENT = 5;

    private final Path directory;
    private final List<Process> processes = new ArrayList<>();

    /**
     * @param longestWait of one transaction
     */
    public record Outcome(
            List<Integer> exitCodes,
            long abortedClients,
            long transactions,
            Duration longestWait,
            String output) {

        /** pgbench reports "0 failed transactions" even if every client aborted. */
        public Outcome assertNoClientNoticed() {
            assertThat(abortedClients).as(output).isZero();
            assertThat(exitCodes).as(output).containsOnly(0);
            assertThat(transactions).as(output).isPositive();
            return this;
        }
    }

    /** Divides the clients among the ports. */
    public Pgbench(Path home, List<Integer> ports, int clients, String... options)
            throws IOException {
        directory = Files.createTempDirectory(home, "pgbench");
        Files.writeString(
                directory.resolve("script"),
                "BEGIN;\nINSERT INTO pooled VALUES (:client_id);\nCOMMIT;\n");
        for (int i = 0; i < ports.size(); i++) {
            int share = (clients + i) / ports.size();
            List<String> command =
                    new ArrayList<>(
                            List.of(
                                    "%s/pgbench -n -l -f script -T 3600 -h 127.0.0.1 -U app -p %s -c %s -R %s"
                                            .formatted(
                                                    InstalledPostgres.BIN,
                                                    ports.get(i),
                                                    share,
                                                    share * RATE_PER_CLIENT)
                                            .split(" ", -1)));
            command.addAll(List.of(options));
            ProcessBuilder builder =
                    new ProcessBuilder(command)
                            .directory(directory.toFile())
                            .redirectErrorStream(true)
                            .redirectOutput(
                                    ProcessBuilder.Redirect.appendTo(
                                            directory.resolve("output").toFile()));
            builder.environment()
                    .putAll(
                            Map.of(
                                    "PGPASSWORD",
                                    TestNode.PASSWORD,
                                    "PGDATABASE",
                                    "app",
                                    "LC_ALL",
                                    "C"));
            processes.add(builder.start());
        }
    }

    /** Ends the run as its time limit would. */
    public Outcome finish() throws IOException, InterruptedException {
        processes.stream()
                .filter(Process::isAlive)
                .forEach(process -> TestNode.signal("ALRM", process.pid()));
        for (Process process : processes) {
            assertThat(process.waitFor(TimeLimit.scaled(Duration.ofSeconds(10))))
                    .as("pgbench ends, unless its clients are still held")
                    .isTrue();
        }
        long transactions = 0;
        long longestMicros = 0;
        try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, "pgbench_log.*")) {
            for (Path log : logs) {
                for (String line : Files.readAllLines(log)) {
                    // the time since the transaction was due, less its delay before it began
                    String[] fields = line.split(" ", -1);
                    longestMicros =
                            Math.max(
                                    longestMicros,
                                    Long.parseLong(fields[2]) - Long.parseLong(fields[6]));
                    transactions++;
                }
            }
        }
        String output = output();
        return new Outcome(
                processes.stream().map(Process::exitValue).toList(),
                output.lines().filter(line -> line.matches(".*client \\d+ .*aborted.*")).count(),
                transactions,
                Duration.ofMillis(longestMicros / 1000),
                output);
    }

    public String output() throws IOException {
        return Files.readString(directory.resolve("output"));
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }
}
