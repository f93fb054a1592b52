package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.files.StandbySignal;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives a former primary's {@link ArchiveBacklog} beside its running standby, and runs the
 * {@link LeftoverSweep}. Thread-safe.
 */
public final class BacklogArchiver {

    private static final Logger LOG = LoggerFactory.getLogger(BacklogArchiver.class);

    private static final Duration RETRY = Duration.ofSeconds(5);
    private static final Duration REMINDER = Duration.ofMinutes(10);

    /** One refused file says nothing about the next, but several show that the archive is down. */
    private static final int FAILURES_PER_TRY = 3;

    private final Supplier<PostgresConfig> config;
    private final PgPrograms programs;
    private final LeftoverSweep leftovers;
    private final PeriodicWork tries =
            new PeriodicWork(
                    Background.virtual("archive-backlog"),
                    LOG,
                    "can't archive the WAL that this member wrote as a primary; trying again");
    private final ReentrantLock working = new ReentrantLock();
    private volatile Cancellation cancellation = new Cancellation();
    private volatile Deadline nextTry = Deadline.in(Duration.ZERO);
    private volatile Deadline nextReminder = Deadline.in(Duration.ZERO);

    public BacklogArchiver(Supplier<PostgresConfig> config, PgPrograms programs) {
        this.config = config;
        this.programs = programs;
        this.leftovers =
                new LeftoverSweep(
                        this::dataDir,
                        () ->
                                ServerSettings.standbyRestoreCommand(config.get())
                                        .or(() -> setting("restore_command")));
    }

    /** Starts a try on a thread of its own, if one is due. */
    public void look(LocalServer server) {
        server.answer().ifPresent(leftovers::look);
        if (server.answer().isEmpty() || !nextTry.passed() || !backlog().exists()) {
            return;
        }
        boolean streams =
                server.answer().get() instanceof LocalServer.Answer.Standby standby
                        && standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        Cancellation mine = cancellation;
        tries.startIfDue(Duration.ZERO, () -> tryOnce(streams, mine));
    }

    /**
     * Ends the running try after its current file, and leaves the rest to the rewind or copy of the
     * stopped server.
     */
    public void putBack() throws IOException {
        cancellation.cancel();
        working.lock();
        try {
            backlog().putBack();
        } finally {
            cancellation = new Cancellation();
            working.unlock();
        }
    }

    /** Reports the WAL that stays unarchived while this agent is down. */
    public void close(boolean serverRuns) {
        cancellation.cancel();
        try {
            List<String> left =
                    !serverRuns && StandbySignal.isPrimaryData(dataDir())
                            ? backlog().ofServer()
                            : backlog().pending();
            if (!left.isEmpty()) {
                LOG.atError()
                        .addKeyValue("segment", left.getFirst())
                        .addKeyValue("left", left.size())
                        .log(
                                "the archive lacks WAL of this member. Start the member again to archive it, or take a new backup");
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("can't check whether all WAL is archived");
        }
    }

    private void tryOnce(boolean streams, Cancellation mine) {
        if (!working.tryLock()) {
            return;
        }
        try {
            if (!mine.cancelled() && backlog().exists()) {
                work(backlog(), streams, mine);
            }
        } catch (IOException e) {
            remind(e.toString());
        } finally {
            nextTry = Deadline.in(RETRY);
            working.unlock();
        }
    }

    private void work(ArchiveBacklog backlog, boolean streams, Cancellation mine)
            throws IOException {
        dropSettled(backlog);
        // with "always" the standby archives by itself, and with "off" there is no archive
        if (StandbySignal.isPrimaryData(dataDir())
                || !setting("archive_mode").orElse("on").equals("on")) {
            backlog.putBack();
            backlog.delete();
            return;
        }
        for (String name : backlog.pending()) {
            if (!mine.cancelled()) {
                backlog.protect(name);
            }
        }
        Optional<String> command = setting("archive_command");
        if (command.isEmpty()) {
            remind("there is no archive_command");
            return;
        }
        int failures = 0;
        for (String name : backlog.pending()) {
            // the history of a timeline that the cluster didn't continue would mislead each restore
            boolean due =
                    !mine.cancelled()
                            && !StandbySignal.isPrimaryData(dataDir())
                            && (streams || !name.endsWith(".history"));
            Optional<Path> file = backlog.find(name);
            if (!due || file.isEmpty()) {
                continue;
            }
            if (archive(command.get(), file.get(), mine)) {
                backlog.remove(name);
            } else if (++failures == FAILURES_PER_TRY) {
                return;
            }
        }
        if (backlog.pending().isEmpty()) {
            backlog.delete();
            LOG.info("this former primary has no more WAL to archive");
        }
    }

    private static void dropSettled(ArchiveBacklog backlog) throws IOException {
        for (String name : backlog.pending()) {
            if (backlog.isDone(name)) {
                backlog.remove(name);
            } else if (backlog.find(name).isEmpty()) {
                LOG.atError()
                        .addKeyValue("segment", name)
                        .log(
                                "the standby removed WAL before it was archived, so the archive has a gap. Take a new backup");
                backlog.remove(name);
            }
        }
    }

    /** Careful commands refuse a file that they archived just before the server was stopped. */
    private boolean archive(String command, Path file, Cancellation mine) throws IOException {
        ProgramRun run = ReadySegments.push(dataDir(), command, file);
        if (run.succeeded() || mine.cancelled()) {
            return run.succeeded();
        }
        Optional<String> restore = setting("restore_command");
        if (restore.isPresent() && ReadySegments.isThere(dataDir(), restore.get(), file, mine)) {
            return true;
        }
        remind(run.summary());
        return false;
    }

    private void remind(String error) {
        if (nextReminder.passed()) {
            nextReminder = Deadline.in(REMINDER);
            LOG.atError()
                    .addKeyValue("error", error)
                    .log(
                            "this former primary can't archive its last WAL, so the archive has a gap. Fix the archive; the agent keeps trying");
        }
    }

    private Optional<String> setting(String name) {
        return ServerSettings.value(programs, config.get(), name);
    }

    private ArchiveBacklog backlog() {
        return new ArchiveBacklog(dataDir());
    }

    private Path dataDir() {
        return config.get().files().dataDir();
    }
}
