package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a running server's {@link AbandonedSegments} from blocking its archiver. It looks after
 * each start, promotion and change of timeline, until nothing is left to do. Thread-safe.
 *
 * <p>Those without a status are withdrawn, because a standby's next restartpoint would recycle them
 * too. One that is due may be the last copy of its timeline's end, as is the {@code .partial} file
 * of a promotion. A primary withdraws it only if the archive has one of that name, and so a stuck
 * archiver continues.
 */
final class LeftoverSweep {

    private static final Logger LOG = LoggerFactory.getLogger(LeftoverSweep.class);

    private static final Duration AGAIN = Duration.ofSeconds(15);

    enum Role {
        PRIMARY,
        STANDBY
    }

    private record Run(String started, Role role, int timeline) {}

    private final Supplier<Path> dataDir;
    private final Supplier<Optional<String>> restoreCommand;
    private final PeriodicWork sweeps =
            new PeriodicWork(
                    Background.platform("wal-leftovers"),
                    LOG,
                    "can't check pg_wal for leftovers of earlier timelines, which could block the archiver; trying again");
    private volatile Optional<Run> begun = Optional.empty();
    private volatile Optional<Run> finished = Optional.empty();

    /**
     * @param restoreCommand may block
     */
    LeftoverSweep(Supplier<Path> dataDir, Supplier<Optional<String>> restoreCommand) {
        this.dataDir = dataDir;
        this.restoreCommand = restoreCommand;
    }

    /** Starts a sweep on a thread of its own, if one is due. */
    void look(LocalServer.Answer answer) {
        String started = answer.info().postmasterStartTime();
        Run run =
                switch (answer) {
                    case LocalServer.Answer.Primary primary ->
                            new Run(started, Role.PRIMARY, primary.timeline());
                    case LocalServer.Answer.Standby standby ->
                            new Run(started, Role.STANDBY, standby.timeline());
                };
        Optional<Run> now = Optional.of(run);
        if (run.timeline() <= 1 || finished.equals(now)) {
            return;
        }
        boolean first = !begun.equals(now);
        sweeps.startIfDue(
                first ? Duration.ZERO : AGAIN,
                () -> {
                    begun = now;
                    // the archiver gets time for what is due before the archive is asked
                    if (sweep(
                            run.role(), run.timeline(), first ? Optional::empty : restoreCommand)) {
                        finished = now;
                    }
                });
    }

    /** Returns whether it found nothing. A checkpoint may mark a file while it is withdrawn. */
    boolean sweep(Role role, int timeline, Supplier<Optional<String>> restore) throws IOException {
        AbandonedSegments abandoned = new AbandonedSegments(dataDir.get());
        boolean clean = true;
        // the archiver takes the oldest first, so it can't be stuck behind one that the archive
        // lacks
        boolean missed = false;
        for (String name : abandoned.of(timeline)) {
            boolean due = name.endsWith(AbandonedSegments.PARTIAL) || abandoned.isReady(name);
            if (!abandoned.willBeOffered(name) || due && role == Role.STANDBY) {
                continue;
            }
            clean = false;
            if (due && (missed || !archiveHas(name, restore.get()))) {
                missed = true;
            } else {
                abandoned.withdraw(name);
                LOG.atInfo()
                        .addKeyValue("segment", name)
                        .addKeyValue("timeline", timeline)
                        .log(
                                "a leftover of an earlier timeline won't be archived, because the next timeline repeats its WAL");
            }
        }
        return clean;
    }

    private boolean archiveHas(String name, Optional<String> command) throws IOException {
        return command.isPresent()
                && ReadySegments.fetches(
                        dataDir.get(), command.get(), name, _ -> true, new Cancellation());
    }
}
