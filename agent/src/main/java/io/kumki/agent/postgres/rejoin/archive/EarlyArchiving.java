package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.StandbySignal;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives a crashed primary's last segments during its crash recovery, or before its copy. Until
 * then the archive has a gap. {@link BacklogArchiver} takes what is left. Thread-safe.
 */
public final class EarlyArchiving {

    private static final Logger LOG = LoggerFactory.getLogger(EarlyArchiving.class);

    /** The leader stops its own uploads once it sees this member, and one may be under way. */
    private static final Duration LEADERS_UPLOAD = Duration.ofSeconds(2);

    /** Once the rejoin waits, no segment is begun later than this after the beginning. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration STEP = Duration.ofMillis(20);

    private final Supplier<PostgresConfig> config;
    private final PgPrograms programs;
    private final PeriodicWork work =
            new PeriodicWork(
                    Background.virtual("early-archiving"),
                    LOG,
                    "can't archive this former primary's WAL yet; trying again after the rejoin");
    private volatile Cancellation cancellation = new Cancellation();
    private volatile Deadline patience = Deadline.in(Duration.ZERO);

    public EarlyArchiving(Supplier<PostgresConfig> config, PgPrograms programs) {
        this.config = config;
        this.programs = programs;
    }

    /** Begins on a thread of its own, unless it is running. The server must be stopped. */
    public synchronized void begin() {
        Cancellation mine = new Cancellation();
        if (work.startIfDue(Duration.ZERO, () -> archive(config.get(), mine))) {
            cancellation = mine;
            patience = Deadline.in(PATIENCE);
        }
    }

    private void archive(PostgresConfig current, Cancellation mine)
            throws IOException, InterruptedException {
        Path dataDir = current.files().dataDir();
        if (!StandbySignal.isPrimaryData(dataDir) || ReadySegments.ready(dataDir).isEmpty()) {
            return;
        }
        Deadline begun = Deadline.in(LEADERS_UPLOAD);
        Optional<String> command = ServerSettings.archiveCommand(programs, current);
        if (command.isPresent() && !begun.await(STEP, mine::cancelled)) {
            ReadySegments.archive(
                    dataDir, command.get(), ServerSettings.standbyRestoreCommand(current), mine);
        }
    }

    /** Lets it work for the rest of its time, and then ends it. Call it before the WAL changes. */
    public void finish() throws IOException {
        end(patience.left());
    }

    /** Ends it after the current segment, and waits for that. */
    public void cancel() throws IOException {
        end(Duration.ZERO);
    }

    private void end(Duration wait) throws IOException {
        try {
            if (!work.awaitEnd(wait)) {
                cancellation.cancel();
            }
            if (!work.awaitEnd(ReadySegments.ONE.multipliedBy(2))) {
                throw new IOException("archive_command doesn't end, although it was killed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while archive_command was running", e);
        }
    }
}
