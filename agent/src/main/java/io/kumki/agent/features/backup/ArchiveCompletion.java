package io.kumki.agent.features.backup;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.archive.InheritedSegments;
import io.kumki.agent.postgres.rejoin.archive.InheritedSegments.Archive;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a promotion, archives the WAL that the former primary didn't archive.
 *
 * <p>Two uploads of one segment at the same time can damage it. So this waits while the former
 * leader runs, or the gap shrinks by itself. It also works from the newest segment backwards, while
 * every other archiver works forwards. The oldest ones wait until a leader that is only cut off has
 * stopped its server.
 */
public final class ArchiveCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveCompletion.class);

    private static final Duration STEP = Duration.ofSeconds(1);

    /** A primary that is only cut off shows within this time that it still archives. */
    private static final Duration FOR_ABSENT_LEADER = Duration.ofSeconds(3);

    /** A former leader recovers and rewinds first. Its disk may have failed, though. */
    private static final Duration FOR_RUNNING_LEADER = Duration.ofMinutes(5);

    private static final Duration RETRY = Duration.ofSeconds(10);

    /** The open segments take room on the WAL volume. */
    private static final Duration GIVE_UP = Duration.ofMinutes(30);

    private final Supplier<PostgresConfig> postgres;
    private final Runnable wake;
    private volatile boolean formerLeaderRuns;
    private volatile Optional<Cancellation> working = Optional.empty();
    private volatile boolean failing;
    private volatile boolean doubtful;
    private volatile boolean interrupted;
    private volatile Duration ttl = Duration.ZERO;

    // the loop's context only
    private Optional<MemberName> formerLeader = Optional.empty();
    private int timeline = 1;

    /**
     * @param wake starts a turn, from any thread
     */
    public ArchiveCompletion(Supplier<PostgresConfig> postgres, Runnable wake) {
        this.postgres = postgres;
        this.wake = wake;
    }

    enum State {
        /** A gap may still close without a backup. */
        UNDER_WAY,
        /** An upload has failed, so the archive may have a damaged segment. */
        NEEDS_BACKUP,
        SETTLED
    }

    State state() {
        if (doubtful) {
            return State.NEEDS_BACKUP;
        }
        return working.isPresent() && !failing ? State.UNDER_WAY : State.SETTLED;
    }

    void backupTaken() {
        doubtful = false;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        if (s.otherLeads()) {
            formerLeader = s.cluster().leader();
        }
        ttl = s.settings().timing().ttl();
        formerLeaderRuns =
                s.cluster().members().keySet().stream()
                        .filter(name ->
                                !name.equals(s.me()) && !s.machines().silent().contains(name))
                        .anyMatch(name -> formerLeader.orElse(name).equals(name));
        if (s.otherLeads() || s.endingAsked() || s.server().ended()) {
            working.ifPresent(Cancellation::cancel);
        } else if (s.iHoldKey()
                && s.server().primary()
                && working.isEmpty()
                && s.timeline() > 1
                && (s.timeline() != timeline || interrupted)) {
            timeline = s.timeline();
            begin(postgres.get(), timeline);
        }
    }

    private void begin(PostgresConfig config, int ofPrimary) {
        Cancellation cancellation = new Cancellation();
        working = Optional.of(cancellation);
        failing = false;
        Background.platform("archive-completion")
                .run(() -> complete(config, ofPrimary, cancellation))
                .onComplete(result -> {
                    if (result.failed() && !cancellation.cancelled()) {
                        LOG.atError()
                                .addKeyValue("error", result.cause().toString())
                                .log(
                                        "the WAL from before the promotion can't be archived, so the archive may have a gap. Take a new backup");
                    }
                    interrupted = cancellation.cancelled();
                    working = Optional.empty();
                    wake.run();
                });
    }

    private void complete(PostgresConfig config, int ofPrimary, Cancellation cancellation)
            throws IOException, InterruptedException {
        // without it, nothing shows what the archive lacks
        Optional<String> restore = ServerSettings.standbyRestoreCommand(config);
        if (restore.isEmpty()) {
            return;
        }
        try (InheritedSegments segments = new InheritedSegments(config.files().dataDir())) {
            segments.open(ofPrimary);
            PgPrograms programs = new PgPrograms(config::files);
            // with "always", the standby has archived what it received
            Optional<String> command =
                    ServerSettings.value(programs, config, "archive_mode")
                            .filter("on"::equals)
                            .flatMap(
                                    _ -> ServerSettings.value(programs, config, "archive_command"));
            if (command.isPresent()) {
                Archive archive = new Archive(command.get(), restore.get(), cancellation);
                segments.dropArchived(archive);
                fill(segments, archive);
            }
        }
    }

    private void fill(InheritedSegments segments, Archive archive)
            throws IOException, InterruptedException {
        Deadline sinceOthers = Deadline.in(GIVE_UP);
        Deadline sinceProgress = sinceOthers;
        int pushed = 0;
        boolean copied = false;
        while (!segments.names().isEmpty() && !archive.cancellation().cancelled()) {
            boolean onlyOldest = segments.names().size() <= InheritedSegments.PARALLEL_UPLOADS;
            Duration quiet =
                    formerLeaderRuns ? FOR_RUNNING_LEADER : onlyOldest ? ttl : FOR_ABSENT_LEADER;
            if (onlyOldest && !formerLeaderRuns && !copied) {
                segments.keepCopies();
                copied = true;
            }
            if (segments.dropIfArchived(segments.names().getFirst(), archive)) {
                sinceOthers = Deadline.in(GIVE_UP);
                sinceProgress = sinceOthers;
            } else if (sinceOthers.elapsed().compareTo(quiet) < 0) {
                Thread.sleep(STEP);
            } else if (pushNewest(segments, archive, sinceProgress)) {
                sinceProgress = Deadline.in(GIVE_UP);
                pushed++;
            }
        }
        if (pushed > 0) {
            LOG.atInfo()
                    .addKeyValue("segments", pushed)
                    .log("archived the WAL that the former primary hadn't archived");
        }
    }

    private boolean pushNewest(InheritedSegments segments, Archive archive, Deadline giveUp)
            throws IOException, InterruptedException {
        String name = segments.names().getLast();
        try {
            if (segments.push(name, archive)) {
                return true;
            }
            LOG.atWarn()
                    .addKeyValue("segment", name)
                    .log("the server has reused a segment that the archive lacks");
        } catch (IOException e) {
            if (giveUp.passed() || archive.cancellation().cancelled()) {
                throw e;
            }
            if (!failing) {
                failing = true;
                doubtful = true;
                LOG.atWarn()
                        .addKeyValue("error", e.getMessage())
                        .log("can't archive the WAL that the former primary left; trying again");
            }
            Thread.sleep(RETRY);
        }
        return false;
    }
}
