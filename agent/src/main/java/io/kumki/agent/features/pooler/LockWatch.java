package io.kumki.agent.features.pooler;

import io.kumki.agent.postgres.files.ServerLogFile;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports advisory locks that the pooler's reset has released, as those of a migration tool. A
 * search of {@code pg_locks} in each reset would slow all clients down. So it waits for the warning
 * that the primary logs when the client unlocks. That needs the logging collector.
 */
final class LockWatch {

    static final String SUMMARY =
            "a client has lost an advisory lock, which the pooler releases after each transaction, so a migration may have run twice";

    private static final Logger LOG = LoggerFactory.getLogger(LockWatch.class);

    /** PostgreSQL doesn't translate it. */
    private static final String WARNING = "you don't own a lock of type";

    /** The morning's {@code doctor} still shows a nightly job. */
    private static final Duration REPORTED_FOR = Duration.ofHours(12);

    private static final int MOST_BYTES = 1 << 20;

    private record Position(Path file, long length) {}

    private final Problems problems;

    /** A log volume that hangs must not delay the pooler's settings. */
    private final PeriodicWork reads =
            new PeriodicWork(Background.virtual("lock-watch"), LOG, "can't read the server's log");

    private Optional<Position> last = Optional.empty();
    private Deadline reported = Deadline.in(Duration.ZERO);

    LockWatch(Problems problems) {
        this.problems = problems;
    }

    /** Doesn't block. */
    void checkSoon(Path dataDir) {
        reads.startIfDue(Duration.ZERO, () -> check(dataDir));
    }

    /** Reads what was logged since the previous call. Calls block, and must not overlap. */
    void check(Path dataDir) throws IOException {
        if (reported.passed()) {
            problems.clear(SUMMARY);
        }
        Optional<Path> file = ServerLogFile.current(dataDir);
        if (file.isEmpty()) {
            return;
        }
        Position now = new Position(file.get(), Files.size(file.get()));
        long known =
                last.map(before -> before.file().equals(now.file()) ? before.length() : 0)
                        .orElse(now.length());
        last = Optional.of(now);
        if (ServerLogFile.between(
                        now.file(), Math.max(known, now.length() - MOST_BYTES), now.length())
                .contains(WARNING)) {
            reported = Deadline.in(REPORTED_FOR);
            problems.list(
                    SUMMARY,
                    List.of(
                            "look for \""
                                    + WARNING
                                    + "\" in "
                                    + now.file()
                                    + ", and let that client use PostgreSQL's own port"));
        }
    }
}
