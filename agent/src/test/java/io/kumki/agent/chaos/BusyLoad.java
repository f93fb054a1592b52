package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** pgbench, and on request a bulk load. Both use the first address. */
final class BusyLoad implements AutoCloseable {

    /** How pgbench runs. */
    enum Mix {
        WRITES_AT_FIXED_RATE("--rate=400 --latency-limit=1000"),
        /** The caches decide its throughput. It writes too little to fill those of a standby. */
        READS_AT_FULL_SPEED(
                "--protocol=prepared --builtin=select-only@99 --builtin=simple-update@1");

        private final String options;

        Mix(String options) {
            this.options = options;
        }
    }

    private static final int BATCH_ROWS = 20_000;
    private static final AtomicLong BATCHES = new AtomicLong();

    /**
     * A line of pgbench's log, with its end in seconds and microseconds. A skipped one has no
     * latency.
     */
    private static final Pattern COMMIT = Pattern.compile("(?m)^(?:\\d+ ){4}(\\d+) (\\d+)\\s");

    private final int scale;
    private final String url;
    private final Path transactions;
    private final Process pgbench;
    private volatile Optional<Thread> bulk = Optional.empty();

    BusyLoad(ChaosHaproxy haproxy, Options options, Mix mix) throws IOException {
        Path home = options.home();
        scale = options.busy().orElseThrow().scale();
        url = haproxy.jdbcUrl(ChaosHaproxy.FIRST);
        transactions = Files.createTempDirectory(home, "transactions");
        Path log = home.resolve("logs/pgbench.log");
        // a client of pgbench ends with its session
        ProcessBuilder builder =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "while :; do \"$@\" " + mix.options + "; sleep 0.1; done",
                                "sh",
                                ChaosNode.binDir() + "/pgbench",
                                "--no-vacuum",
                                "--client=4",
                                "--time=3600",
                                "--log",
                                "--log-prefix=" + transactions.resolve("pgbench"),
                                haproxy.libpqUrl(ChaosHaproxy.FIRST))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().put("PGPASSWORD", ChaosNode.PASSWORD);
        pgbench = builder.start();
    }

    /** Counts pgbench's commits in each second. It writes its log up to a second late. */
    List<Integer> commitsPerSecond(Instant from, int seconds) throws IOException {
        ChaosCluster.pause(Duration.between(Instant.now(), from.plusSeconds(seconds + 2L)));
        int[] commits = new int[seconds];
        try (DirectoryStream<Path> logs = Files.newDirectoryStream(transactions)) {
            for (Path log : logs) {
                COMMIT.matcher(Files.readString(log))
                        .results()
                        .map(line ->
                                Instant.ofEpochSecond(
                                        Long.parseLong(line.group(1)),
                                        Long.parseLong(line.group(2)) * 1000))
                        .mapToInt(end -> (int) Duration.between(from, end).toSeconds())
                        .filter(second -> second >= 0 && second < seconds)
                        .forEach(second -> commits[second]++);
            }
        }
        return Arrays.stream(commits).boxed().toList();
    }

    /** Updates the accounts in batches, as fast as the server takes them. */
    void beginBulk() {
        Thread thread = Thread.ofPlatform().daemon().unstarted(this::writeBatches);
        bulk = Optional.of(thread);
        thread.start();
    }

    void endBulk() {
        bulk = Optional.empty();
    }

    private boolean bulkRuns() {
        return bulk.equals(Optional.of(Thread.currentThread()));
    }

    private void writeBatches() {
        while (bulkRuns()) {
            try (Connection connection = Client.connect(url);
                    Statement statement = connection.createStatement()) {
                while (bulkRuns()) {
                    long first = BATCHES.getAndIncrement() * BATCH_ROWS % (scale * 100_000L);
                    statement.execute(
                            "UPDATE pgbench_accounts SET filler = md5(random()::text) WHERE aid > %d AND aid <= %d"
                                    .formatted(first, first + BATCH_ROWS));
                }
            } catch (SQLException _) {
                ChaosCluster.pause(Duration.ofMillis(100)); // the outage that is being measured
            }
        }
    }

    @Override
    public void close() {
        endBulk();
        List<ProcessHandle> children = pgbench.descendants().toList();
        pgbench.destroyForcibly().onExit().join();
        children.forEach(ProcessHandle::destroyForcibly);
    }
}
