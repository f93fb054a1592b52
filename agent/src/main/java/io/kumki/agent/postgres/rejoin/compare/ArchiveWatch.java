package io.kumki.agent.postgres.rejoin.compare;

import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.rejoin.compare.NewerTimeline.Finding;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.LimitedFetch;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a dead archive from a slow one, so that a fast failover needn't wait for it.
 *
 * <p>A standby asks for the next timeline every minute. If there was none, and a later question
 * takes far longer than that one did, the archive counts as dead. The server then gets nothing from
 * it, so a late answer can't lead it to another timeline.
 */
public final class ArchiveWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveWatch.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** Added to twice the last answer's time. */
    private static final Duration MARGIN = Duration.ofSeconds(1);

    /** Covers pre_promote and the replay. The end of the promotion ends it sooner. */
    private static final Duration FOR_PROMOTION = Duration.ofMinutes(5);

    /** Covers the leader's promotion, and the change of timeline. */
    private static final Duration FOR_NEW_LEADER = Duration.ofSeconds(3);

    /** Covers two attempts to connect. */
    private static final Duration FOR_NEW_UPSTREAM = Duration.ofSeconds(10);

    /** The archive had no timeline after this one. */
    private record Clear(String command, int timeline, Duration patience, Deadline valid) {}

    private final ServerSetup installation;
    private final ConfigFiles files;
    private final PeriodicWork checks = newWork();
    private final PeriodicWork early = newWork();
    private final AtomicBoolean skipsBriefly = new AtomicBoolean();
    private volatile int checkedTimeline;
    private volatile Optional<Clear> last = Optional.empty();

    public ArchiveWatch(ServerSetup installation, ConfigFiles files) {
        this.installation = installation;
        this.files = files;
    }

    private static PeriodicWork newWork() {
        return new PeriodicWork(
                Background.virtual("archive-check"),
                LOG,
                "can't check the archive, so a failover may wait longer for it");
    }

    /** Doesn't block. */
    public void checkIfDue(int timeline) {
        checks.startIfDue(
                timeline == checkedTimeline ? INTERVAL : Duration.ZERO, () -> check(timeline));
    }

    /** Asks already during the election, so that the promotion needn't wait. Doesn't block. */
    public void leaderIsSilent() {
        last.ifPresent(known ->
                early.startIfDue(
                        NewerTimeline.LIMIT,
                        () -> {
                            if (find(known.command(), known.timeline()) == Finding.FOUND) {
                                last = Optional.empty();
                            }
                        }));
    }

    void check(int timeline) throws IOException {
        checkedTimeline = timeline;
        String command = command();
        Deadline valid = Deadline.in(INTERVAL.multipliedBy(2));
        Finding finding = find(command, timeline);
        Duration patience = valid.elapsed().multipliedBy(2).plus(MARGIN);
        last =
                finding == Finding.NONE && patience.compareTo(NewerTimeline.LIMIT) < 0
                        ? Optional.of(new Clear(command, timeline, patience, valid))
                        : Optional.empty();
    }

    /** Whether the standby stays on its timeline without a further check. Blocks. */
    public boolean clearsPromotion(int timeline) throws IOException, InterruptedException {
        Optional<Clear> known = recent().filter(clear -> clear.timeline() == timeline);
        return known.isPresent()
                && switch (askAgain(known.get())) {
                    case NONE -> true;
                    case FOUND -> false;
                    case NO_ANSWER -> skip(known.get(), FOR_PROMOTION) && !hasFetched(timeline + 1);
                };
    }

    /**
     * PostgreSQL asks the archive several times before it streams from a new leader, and commits
     * may wait meanwhile. So the standby finds nothing there for a moment.
     */
    public void beforeNewLeader() {
        try {
            LimitedFetch.skipArchive(installation.dataDir(), FOR_NEW_LEADER);
            skipsBriefly.set(true);
        } catch (IOException e) {
            LOG.atInfo()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't write to pg_wal, so the standby asks the archive before it streams");
        }
    }

    /**
     * A promotion must see the archive's timelines, so it ends the pause of {@link
     * #beforeNewLeader}.
     */
    public void beforePromotion() throws IOException {
        if (skipsBriefly.getAndSet(false)) {
            LimitedFetch.useArchive(installation.dataDir());
        }
    }

    /** Extends that pause if the archive is dead. Blocks. */
    public void afterNewUpstream() throws IOException, InterruptedException {
        Optional<Clear> known = recent();
        if (known.isPresent() && askAgain(known.get()) == Finding.NO_ANSWER) {
            skip(known.get(), FOR_NEW_UPSTREAM);
        }
    }

    private Optional<Clear> recent() throws IOException {
        Optional<Clear> known = last.filter(clear -> !clear.valid().passed());
        return known.isPresent() && known.get().command().equals(command())
                ? known
                : Optional.empty();
    }

    /** On another thread, because a command that hangs may also be slow to end. */
    private Finding askAgain(Clear known) throws IOException, InterruptedException {
        if (early.hasRunFor(known.patience())) {
            return Finding.NO_ANSWER;
        }
        AtomicReference<Finding> finding = new AtomicReference<>(Finding.NO_ANSWER);
        PeriodicWork question = newWork();
        question.startSoon(() -> finding.set(find(known.command(), known.timeline())));
        question.awaitEnd(known.patience());
        return question.failed()
                ? find(known.command(), known.timeline())
                : Objects.requireNonNull(finding.get());
    }

    /** A full volume must not prevent a failover. */
    private boolean skip(Clear known, Duration time) {
        try {
            skipsBriefly.set(false);
            LimitedFetch.skipArchive(installation.dataDir(), time);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("can't write to pg_wal, so the standby keeps waiting for the archive");
            return false;
        }
        LOG.atWarn()
                .addKeyValue("millis", known.patience().toMillis())
                .log(
                        "restore_command has stopped answering, so the standby continues without the archive. Fix the archive, check pg_stat_archiver and take a new backup");
        return true;
    }

    /** The server's own call may have got the history file just before. */
    private boolean hasFetched(int timeline) throws IOException {
        Path history = HistoryFile.file(installation.dataDir(), timeline);
        try (DirectoryStream<Path> copies =
                Files.newDirectoryStream(
                        installation.dataDir().resolve("pg_wal"),
                        "*" + history.getFileName() + "*")) {
            return copies.iterator().hasNext();
        }
    }

    private Finding find(String command, int timeline) throws IOException {
        return NewerTimeline.find(installation.dataDir(), command, timeline, NewerTimeline.LIMIT);
    }

    private String command() throws IOException {
        return NewerTimeline.restoreCommand(files.recoverySettings());
    }
}
