package io.kumki.agent.features.pooler;

import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.postgres.files.ServerLogFile;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.restapi.PoolerStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds each {@link Misfit} in the local server's log. PgBouncer doesn't log these errors, and a
 * search in each reset would slow all clients down. A server without a log file has a copy of its
 * last lines in memory ({@code guard/log-copy.c}). Thread-safe.
 */
final class MisfitWatch {

    private static final Logger LOG = LoggerFactory.getLogger(MisfitWatch.class);

    /** The morning's {@code doctor} still shows a nightly job. */
    private static final Duration REPORTED_FOR = Duration.ofHours(12);

    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final int MOST_BYTES = 1 << 20;

    private record Position(Path file, long length) {}

    private final Path runtimeBase;
    private final LongSupplier nanoClock;
    private final Map<Misfit, Long> seenNanos = new ConcurrentSkipListMap<>();

    /** A log volume that hangs must not delay anything else. */
    private final PeriodicWork reads =
            new PeriodicWork(
                    Background.virtual("misfit-watch"), LOG, "can't read the server's log");

    private Optional<Position> last = Optional.empty();
    private volatile Optional<Long> usedNanos = Optional.empty();

    MisfitWatch(Path runtimeBase, LongSupplier nanoClock) {
        this.runtimeBase = runtimeBase;
        this.nanoClock = nanoClock;
    }

    /**
     * The words before {@code postgres} that make the copy. Empty if that is impossible. Blocks.
     */
    List<String> logWrapper(Path program, Path dataDir) {
        try {
            if (!Files.isExecutable(program)) {
                throw new IOException(program + " isn't executable");
            }
            return List.of(program.toString(), "--copy-log", copy(dataDir).toString());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't copy the server's log, so doctor won't find applications that don't fit the pooler; turn on logging_collector");
            return List.of();
        }
    }

    private Path copy(Path dataDir) throws IOException {
        return RuntimeDirectory.of(runtimeBase, dataDir).toAbsolutePath().resolve("server.log");
    }

    /** Call it while the local pooler has an application's connections. */
    void poolerIsUsed() {
        usedNanos = Optional.of(nanoClock.getAsLong());
    }

    PoolerStatus.Applications status() {
        return new PoolerStatus.Applications(
                usedNanos.filter(this::isRecent).isPresent(),
                seenNanos.entrySet().stream()
                        .filter(seen -> isRecent(seen.getValue()))
                        .map(seen -> seen.getKey().text())
                        .toList());
    }

    private boolean isRecent(long nanos) {
        return nanoClock.getAsLong() - nanos < REPORTED_FOR.toNanos();
    }

    /** Doesn't block. */
    void checkSoon(Path dataDir) {
        reads.startIfDue(INTERVAL, () -> check(dataDir));
    }

    /** Reads what was logged since the previous call. Calls block, and must not overlap. */
    void check(Path dataDir) throws IOException {
        Path file = ServerLogFile.current(dataDir).orElse(copy(dataDir));
        Position now = new Position(file, file.toFile().length());
        Position before = last.orElse(now);
        last = Optional.of(now);
        if (!before.file().equals(file)) {
            search(before.file(), before.length(), before.file().toFile().length());
        }
        boolean continues = before.file().equals(file) && before.length() <= now.length();
        search(file, continues ? before.length() : 0, now.length());
    }

    private void search(Path file, long from, long to) throws IOException {
        if (from >= to) {
            return;
        }
        String text = ServerLogFile.between(file, Math.max(from, to - MOST_BYTES), to);
        for (Misfit misfit : Misfit.values()) {
            if (misfit.isIn(text)) {
                Long before = seenNanos.put(misfit, nanoClock.getAsLong());
                if (before == null || !isRecent(before)) {
                    LOG.atWarn()
                            .addKeyValue("reason", misfit.text())
                            .log(
                                    "an application has lost part of its session; if it uses a pooler, see docs/tasks/pooler.md");
                }
            }
        }
    }
}
